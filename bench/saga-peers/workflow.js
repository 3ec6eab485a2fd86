import { proxyLocalActivities } from '@temporalio/workflow';

// Local activities are Temporal's fastest kind: it stores both results together, at the end of the workflow task.
const { callStep } = proxyLocalActivities({ startToCloseTimeout: '30s' });

export async function order(input) {
  await callStep('reserve', input);
  try {
    await callStep('ship', input);
  } catch (error) {
    await callStep('release', input);
    throw error;
  }
}
