"""The job layer, which the Celery and Temporal integrations share.

It has one rule: a job can *make way* only before its code begins. To make way is to return to the
job system with a ticket, so that the worker's slot is free for another job. Once the code has
begun, its calls are plain requests with the job's niceness, scoping and label.

| module | subject |
|---|---|
| ``naming`` | finds the connection that a job names |
| ``door`` | decides whether a job begins, stays at the door, or makes way |
| ``room`` | the jobs of a worker, on which that decision depends |
| ``turn`` | asks a node when a job's turn is |
| ``job``, ``scoping`` | one run of a job's code, and the defaults of its calls |
| ``handover`` | the state that a job keeps while it is away |

Must not: depend on a job framework.
"""
