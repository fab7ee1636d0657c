# Written by hand. Log 0 ends with segment 0, and log 1 begins with segment 1, out of which the removed N4
# was edited. That copies no records, so the error is not resolved.
- run: diff edit-in-the-next-log.txtar/before edit-in-the-next-log.txtar/after
  exit: [0, 1]
  says: [N4, '(?i)edit']
  never: ['(?m)^Resolved']
