using System.Text.Json;
using Sampan.Server.Gateways.Consul;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>
/// Purpose: later releases read all fields of what earlier ones have stored for Consul's clients, and write the same.
/// Add examples for new fields, and do not change the existing ones.
/// </summary>
public sealed class StoredRecordsTests
{
    [Theory]
    [InlineData(
        "ConsulValue",
        """{"value":"größer","flags":42,"session":"7004092af5fdaa22","lockIndex":3,"request":"b8f1"}""")]
    [InlineData("ConsulValue", """{"base64":"/wA="}""")]
    [InlineData(
        "ConsulSession",
        """{"name":"patroni","node":"db1","behavior":"delete","ttl":"00:00:15","lockDelay":"00:00:01"}""")]
    [InlineData(
        "ConsulService",
        """
        {"id":"o1","name":"Orders","address":"10.0.0.7","port":80,"tags":["a"],"meta":{"zone":"b"},"check":{"id":"c1",
        "name":"web","notes":"n","ttl":"00:00:30","probe":{"address":"http://10.0.0.7/health","headers":"Accept: */*",
        "interval":"00:00:10","timeout":"00:00:02"},"deregisterAfter":"00:01:30","status":"passing","output":"ok"},
        "lease":77}
        """)]
    [InlineData(
        "ConsulService",
        """
        {"id":"o1@10.0.0.9","node":"10.0.0.9","name":"Orders","address":"10.0.0.7","port":0,"tags":[],"meta":{},
        "checks":[{"id":"c1","name":"web","notes":"","ttl":"00:00:30","status":"passing","output":"","reports":7},
        {"id":"c2","name":"port","notes":"","ttl":"00:00:45","probe":{"address":"https://10.0.0.7/","headers":"",
        "skipsVerification":true,"interval":"00:00:10","timeout":"00:00:02"},"status":"critical","output":""}],
        "lease":77}
        """)]
    [InlineData(
        "ConsulService",
        """
        {"id":"a","name":"a","address":"10.0.0.7","port":80,"tags":[],"meta":{},"weights":{"passing":10,"warning":2},
        "weight":10,"taggedAddresses":{"http":{"address":"http://10.0.0.7:80","port":80},"wan":{"address":"1.2.3.4"}}}
        """)]
    [InlineData(
        "ConsulService",
        """
        {"id":"a","name":"a","address":"10.0.0.7","port":80,"tags":[],"meta":{},"check":{"id":"c1","name":"rpc",
        "notes":"","ttl":"00:00:45","probe":{"address":"tcp://10.0.0.7:81/grpcs/my.Service","headers":"",
        "interval":"00:00:10","timeout":"00:00:02","successBeforePassing":2,"failuresBeforeCritical":3},
        "status":"passing","output":""}}
        """)]
    public void A_stored_record_is_read_and_written_without_a_loss(string type, string stored)
    {
        var text = stored.ReplaceLineEndings(string.Empty);
        var types = typeof(ConsulJson).Assembly.GetTypes();
        var format = ConsulJson.Readable.GetTypeInfo(
            types.Single(one => string.Equals(one.Name, type, StringComparison.Ordinal)));
        Assert.NotNull(format);
        Assert.Equal(text, JsonSerializer.Serialize(JsonSerializer.Deserialize(text, format), format));
    }
}
