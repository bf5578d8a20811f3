# This overlay is removed. The folder `base` stops its users with the steps of the move.
resources: [../../base]
