// Reads the topic `in` as a member of a consumer group, and copies its messages to a new topic.
const { Admin, Consumer, Producer } = require('@platformatic/kafka');

async function main(servers, name, count) {
  const common = { clientId: name, bootstrapBrokers: servers.split(','), connectTimeout: 60000, timeout: 60000 };
  const [admin, producer] = [new Admin(common), new Producer({ ...common, idempotent: true, compression: 'lz4' })];
  const consumer = new Consumer({ ...common, groupId: name, maxWaitTime: 200 });
  await admin.createTopics({ topics: [name], partitions: 4, replicas: 3 });

  const messages = [];
  const stream = await consumer.consume({ topics: ['in'], mode: 'earliest', autocommit: false });
  for await (const message of stream) {
    await message.commit();
    if (messages.push({ topic: name, key: message.key, value: message.value, headers: message.headers }) === count) {
      break;
    }
  }

  await producer.send({ messages });
  const offsets = await consumer.listCommittedOffsets({ topics: [{ topic: 'in', partitions: [0, 1, 2] }] });
  console.log('committed', offsets.get('in').reduce((sum, offset) => sum + Math.max(0, Number(offset)), 0));
  await Promise.all([admin.close(), producer.close(), consumer.close(true)]);
}

main(process.argv[2], process.argv[3], Number(process.argv[4]));
