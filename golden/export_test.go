package golden

var RelativePath = relativePath

const FileVersion = fileVersion
