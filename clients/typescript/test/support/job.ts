import { Job, type JobOptions } from "../../src/jobs/job.js";

/** Returns a job as an integration would create it, without a framework. */
export function jobWith(options: Partial<JobOptions> = {}): Job {
  return new Job({
    niceness: undefined,
    scoping: undefined,
    label: "",
    cancellation: undefined,
    handover: undefined,
    ...options,
  });
}
