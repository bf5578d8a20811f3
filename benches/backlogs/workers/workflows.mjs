/** Runs each job as an activity, with Temporal's default of unlimited attempts. */
import { scheduleActivity } from "@temporalio/workflow";

export async function runJobs(jobs) {
  const run = (job) =>
    scheduleActivity("job", [job], {
      activityId: String(job.id),
      taskQueue: job.queue,
      startToCloseTimeout: 1000 * job.timeoutSeconds,
      // It is so long that plain `throttle` needs no timer.
      heartbeatTimeout: 1000 * job.timeoutSeconds,
    });
  await Promise.allSettled(jobs.map(run));
}
