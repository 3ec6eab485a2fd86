"""Prints the messages of the topic `in`, as a member of a group or with an assigned partition."""
import sys
from kafka import KafkaConsumer, TopicPartition

consumer = KafkaConsumer(
    bootstrap_servers=sys.argv[1], group_id='follow', auto_offset_reset='earliest', enable_auto_commit=False)
if sys.argv[2] == 'subscribe':
    consumer.subscribe(['in'])
else:
    consumer.assign([TopicPartition('in', 0)])
for message in consumer:
    print(message.value.decode(), flush=True)
