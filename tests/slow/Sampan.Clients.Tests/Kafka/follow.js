// Prints the messages of the topic `in`, as a member of a group.
const { Kafka, logLevel } = require('kafkajs');

const kafka = new Kafka({ brokers: [process.argv[2]], connectionTimeout: 60000, logLevel: logLevel.NOTHING });
const consumer = kafka.consumer({ groupId: 'follow', maxWaitTimeInMs: 200, heartbeatInterval: 500 });
consumer.subscribe({ topic: 'in', fromBeginning: true })
  .then(() => consumer.run({ eachMessage: async ({ message }) => console.log(String(message.value)) }));
