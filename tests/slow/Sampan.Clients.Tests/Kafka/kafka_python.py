"""Reads the topic `in` as a member of a consumer group, and copies its messages to a new topic."""
import sys
from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer
from kafka.admin import ConfigResource, ConfigResourceType, NewPartitions, NewTopic

servers, name, count = sys.argv[1].split(','), sys.argv[2], int(sys.argv[3])
common = dict(bootstrap_servers=servers, api_version_auto_timeout_ms=60000)
admin = KafkaAdminClient(**common)
admin.create_topics([NewTopic(name, 2, 3, topic_configs={'retention.ms': '3600000'})])
admin.create_partitions({name: NewPartitions(4)})
settings = admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, name)])[0].resources[0][4]
assert ('retention.ms', '3600000') in [setting[:2] for setting in settings], settings

consumer = KafkaConsumer('in', group_id=name, auto_offset_reset='earliest', enable_auto_commit=False, **common)
producer = KafkaProducer(acks='all', compression_type='gzip', **common)
sent = []
for _, message in zip(range(count), consumer):
    sent.append(producer.send(name, key=message.key, value=message.value, headers=message.headers))
for result in sent:
    result.get(timeout=120)
consumer.commit()
assert len(admin.describe_consumer_groups([name])[0].members) == 1
consumer.close()
print('committed', sum(offset.offset for offset in admin.list_consumer_group_offsets(name).values()))
