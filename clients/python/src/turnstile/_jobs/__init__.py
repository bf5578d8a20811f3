"""The job layer, which the Celery and Temporal integrations share.

A worker runs a fixed number of jobs concurrently, one in each *worker slot*. Jobs that wait for one
rate limit could fill all worker slots and block unrelated work (head-of-line blocking). This layer
instead *defers* such a job: the job goes back to the job system, and later runs again from the
start. One execution of a job is a *run*, and has these steps:

1. The integration creates a ``Job`` and runs the user's code in the job's context. Requests of any
   client inherit the job's niceness, tenant and label, unless the caller sets these options.
   The job's scopes are added to the scopes of the call.
2. For each call, the integration chooses the *patience*: how long the request may wait at a node
   (``call.py``, ``wait.py``). A job has *begun* once a call was granted. A begun job normally waits
   in the worker, because another run would repeat the job's calls.
3. If the wait would be longer, the node returns a deferral with a *ticket*, which preserves the
   queue position. The deferral is *imposed* if the caller has set neither ``max_wait`` nor
   ``defer_after``. User code may swallow the unexpected error, so the layer records the deferral,
   and can fail further calls locally with a copy of the error, an *echo*. ``deferrals.py`` says
   which calls.
4. The integration *hands the job back* to the job system with a delay and a *handover*: the tickets
   and other state for the next run (``handover.py``).
5. Estimates go stale, so the next run may start long before the job's turn. The run first sends a
   *poll*, a request for a new estimate, and is deferred again without running user code if the turn
   is still far away (``poll.py``). The protocol and the stored handover call a poll a "look".

Three mechanisms keep one backlog from taking over a worker. All work on *lanes*: fair-queuing flows
of requests with the same connection, scopes, tenant and niceness.

- Waiting capacity. One lane may use half of the waiting capacity that other lanes leave free, and
  further jobs are deferred immediately (``worker_lanes.py``).
- Grant sharing. A job briefly *offers* a new grant to older jobs of the lane, so that begun jobs
  finish before more jobs begin (``lanes.py``).
- Admission control bounds the number of begun jobs. A Temporal worker *lends* the worker slot of a
  waiting activity to another activity, and a first call needs a semaphore permit, a *seat*
  (``temporal/_seats.py``). Celery cannot lend worker slots, so fewer jobs are admitted where jobs
  wait long between calls (``_celery/pool.py``).

Must not: depend on a job framework. Only ``dismiss_deferral`` is part of the public API.
"""
