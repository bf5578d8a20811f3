/** Adds a job to BullMQ. The arguments are the URL of Redis, and the job as JSON. */
import { Queue } from "bullmq";

const [url, job] = process.argv.slice(2);
const { name, tenant, priority } = JSON.parse(job);

const queue = new Queue("jobs", { connection: { url } });
await queue.add("job", { name, tenant }, { jobId: name, priority });
await queue.close();
