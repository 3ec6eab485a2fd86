// Reads the topic `in` as a member of a consumer group, and copies its messages to a new topic.
const { Kafka, CompressionTypes, Partitioners, logLevel } = require('kafkajs');

async function main(servers, name, count) {
  const kafka = new Kafka({ brokers: servers.split(','), connectionTimeout: 60000, logLevel: logLevel.ERROR });
  const [admin, consumer] = [kafka.admin(), kafka.consumer({ groupId: name, maxWaitTimeInMs: 200 })];
  const producer = kafka.producer({ idempotent: true, createPartitioner: Partitioners.DefaultPartitioner });
  await Promise.all([admin.connect(), consumer.connect(), producer.connect()]);
  await admin.createTopics({ topics: [{ topic: name, numPartitions: 4 }], timeout: 60000 });

  const messages = [];
  await consumer.subscribe({ topic: 'in', fromBeginning: true });
  await new Promise(done => consumer.run({
    eachMessage: async ({ message }) => messages.push(message) === count && done(),
  }));
  await consumer.disconnect();
  await producer.send({ topic: name, compression: CompressionTypes.GZIP, messages });

  const [{ partitions }] = await admin.fetchOffsets({ groupId: name, topics: ['in'] });
  console.log('committed', partitions.reduce((sum, { offset }) => sum + Math.max(0, Number(offset)), 0));
  await Promise.all([admin.disconnect(), producer.disconnect()]);
}

main(process.argv[2], process.argv[3], Number(process.argv[4]));
