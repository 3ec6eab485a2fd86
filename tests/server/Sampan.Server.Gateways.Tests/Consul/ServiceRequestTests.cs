using System.Text;
using Sampan.Server.Gateways.Consul;
using Sampan.Server.Gateways.Consul.Services;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>Purpose: services are read as clients write them, and errors name the field and what is allowed.</summary>
public sealed class ServiceRequestTests
{
    [Fact]
    public void Names_of_fields_have_any_case_and_durations_are_text_or_nanoseconds()
    {
        var service = Read(
            """
            {"name":"Orders","port":80,"tags":["a"],"meta":{"secure":"true","zone":"b"},"EnableTagOverride":true,
            "Kind":"","check":{"ttl":10000000000,"deregistercriticalserviceafter":"1m30s","Status":"passing"},
            "Token":"x","Weights":{"Passing":1,"Warning":1},"TaggedAddresses":{"lan":{"Address":"10.0.0.7","Port":80}}}
            """);
        Assert.Equal(("Orders", "orders", "10.0.0.7"), (service.Id, service.RegistryName, service.Address));
        Assert.Equal("https://10.0.0.7:80/", $"{Assert.Single(service.Record.Uris).Value}");
        Assert.Equal("b", service.Record.Zone);
        Assert.Equal("service:Orders", service.Check?.Id);
        Assert.Equal(
            (TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(90)), (service.Check?.Ttl, service.Check?.DeregisterAfter));
    }

    /// <summary>Consul reads the names that its configuration files have, too.</summary>
    [Fact]
    public void Names_of_fields_can_have_underscores()
    {
        var service = Read(
            """
            {"name":"a","enable_tag_override":true,"tagged_addresses":{"lan_ipv4":{"address":"x"}},"check":{
            "tcp":"localhost:1","interval":"9s","deregister_critical_service_after":"5m","tls_skip_verify":true}}
            """);
        Assert.Equal("lan_ipv4", Assert.Single(service.TaggedAddresses ?? []).Key);
        Assert.Equal(TimeSpan.FromMinutes(5), service.Check?.DeregisterAfter);
    }

    [Fact]
    public void A_service_can_have_several_checks()
    {
        var service = Read(
            """
            {"Name":"a","Port":1,"Check":{"TTL":"9s","DeregisterCriticalServiceAfter":"5s"},"Checks":[
            {"TCP":"localhost:1","Interval":"10ms"},{"CheckID":"own","TTL":"1s"},{"CheckID":"own","TTL":"2s"},
            {"HTTP":"http://127.0.0.1:8080/health","Interval":"9s","DisableRedirects":true}]}
            """);
        Assert.Equal(["service:a:1", "service:a:2", "own", "service:a:5"], service.Checks.Select(check => check.Id));
        Assert.Equal(TimeSpan.FromMinutes(1), service.Checks[0].DeregisterAfter);
        Assert.Equal(TimeSpan.FromSeconds(1), service.Checks[1].Probe?.Interval);
        Assert.Equal(TimeSpan.FromSeconds(2), service.Checks[2].Ttl);

        // The server can be on another computer than the program.
        Assert.Equal(
            ["tcp://10.0.0.7:1/", "http://10.0.0.7:8080/health"],
            service.Checks.Select(check => check.Probe?.Address.ToString()).OfType<string>());
    }

    /// <summary>Earlier releases know TCP, and keep the whole address.</summary>
    [Theory]
    [InlineData("\"localhost:1\"", "tcp://10.0.0.7:1/grpc/")]
    [InlineData("\"10.0.0.7:1/my.Service\",\"GRPCUseTLS\":true", "tcp://10.0.0.7:1/grpcs/my.Service")]
    public void An_address_for_gRPC_is_one_for_TCP_with_a_path(string target, string address) => Assert.Equal(
        address,
        $"{Read($$"""{"Name":"a","Port":1,"Check":{"Interval":"9s","GRPC":{{target}} } }""").Check?.Probe?.Address}");

    [Theory]
    [InlineData("::1", "http://[::1]:1/")]
    [InlineData("orders.example", "http://orders.example:1/")]
    public void Addresses_are_IP_addresses_or_names(string address, string uri) => Assert.Equal(
        uri,
        $"{Assert.Single(Read($$"""{"Name":"a","Port":1,"Address":"{{address}}"}""").Record.Uris).Value}");

    [Theory]
    [InlineData("[]", "The body of the request must be a JSON object.")]
    [InlineData("{", "The body of the request is not JSON: ")]
    [InlineData("{}", "Name is missing; it must be the name of the service.")]
    [InlineData("null", "Name is missing; it must be the name of the service.")]
    [InlineData("""{"Name":1}""", "Name is '1'; it must be a string.")]
    [InlineData("""{"Name":"a","Port":65536}""", "Port is '65536'; it must be a number from 1 to 65535.")]
    [InlineData("""{"Name":"a","Port":1,"Address":"0.0.0.0"}""", "Address is '0.0.0.0'; it must be an IP address or a")]
    [InlineData("""{"Name":"a","Port":1,"Address":"a b"}""", "Address is 'a b'; it must be an IP address")]
    [InlineData("""{"Name":"a","Port":1,"Tags":"x"}""", "Tags is 'x'; it must be an array of strings.")]
    [InlineData("""{"Name":"a","Port":1,"Meta":{"x":1}}""", "Meta is '{\"x\":1}'; it must be an object with strings.")]
    [InlineData("""{"Name":"a","Port":1,"Proxy":{"x":1}}""", "Proxy is not supported. Leave it out.")]
    [InlineData(
        """{"Name":"a","Port":1,"Weights":{"Passing":65536}}""",
        "Weights.Passing is '65536'; it must be a number from 1 to 65535.")]
    [InlineData("""{"Name":"a","Port":1,"Weights":{"Warning":5}}""", "Weights.Passing is missing; it must be a number")]
    [InlineData(
        """{"Name":"a","Port":1,"TaggedAddresses":{"wan":{"Address":1}}}""",
        "TaggedAddresses.wan.Address is '1'; it must be a string.")]
    [InlineData(
        """{"Name":"a","Port":1,"TaggedAddresses":{"wan":{"Port":1,"Path":"x"}}}""",
        "TaggedAddresses.wan.Path is not supported. Leave it out.")]
    [InlineData("""{"Name":"a","Port":1,"Check":{"TTL":"10"}}""", "Check.TTL is '10'; it must be a duration")]
    [InlineData("""{"Name":"a","Port":1,"Check":{"Name":"x"}}""", "Check.TTL, HTTP, TCP or GRPC is needed, and")]
    [InlineData(
        """{"Name":"a","Port":1,"Checks":[{"TTL":"1s","Status":"ok"}]}""",
        "Checks[0].Status is 'ok'; it must be passing, warning or critical.")]
    [InlineData(
        """{"Name":"a","Port":1,"Check":{"Args":["x"],"Interval":"1s"}}""",
        "Check.Args is not supported. Use a check with TTL, HTTP, TCP or GRPC, or none.")]
    [InlineData(
        """{"Name":"a","Port":1,"Check":{"script_args":["x"],"Interval":"1s"}}""",
        "Check.script_args is not supported. Use a check with TTL, HTTP, TCP or GRPC, or none.")]
    [InlineData(
        """{"Name":"a","Port":1,"Check":{"HTTP":"http://10.0.0.8/","Interval":"1s"}}""",
        "Check.HTTP is 'http://10.0.0.8/'; it must be a URL with http or https, with the host of the service's")]
    [InlineData(
        """{"Name":"a","Port":1,"Check":{"TCP":"10.0.0.7","Interval":"1s"}}""",
        "Check.TCP is '10.0.0.7'; it must be host:port, with the host of the service's Address, 10.0.0.7.")]
    [InlineData(
        """{"Name":"a","Port":1,"Check":{"TCP":"10.0.0.7:1"}}""",
        "Check.Interval must be given and be at most 24h, and Timeout at most 24h.")]
    [InlineData(
        """{"Name":"a","Port":1,"Check":{"TCP":"10.0.0.7:1","Interval":"1s","TTL":"1s"}}""",
        "Check.TTL, HTTP, TCP or GRPC is needed, and only one of them.")]
    [InlineData(
        """{"Name":"a","Port":1,"Check":{"GRPC":"10.0.0.8:1","Interval":"1s"}}""",
        "Check.GRPC is '10.0.0.8:1'; it must be host:port or host:port/service, with the host of the service's")]
    [InlineData(
        """{"Name":"a","Port":1,"Check":{"TCP":"10.0.0.7:1/grpc","Interval":"1s"}}""",
        "Check.TCP is '10.0.0.7:1/grpc'; it must be host:port, with the host of the service's Address, 10.0.0.7.")]
    [InlineData(
        """{"Name":"a","Port":1,"Check":{"HTTP":"http://10.0.0.7/","Interval":"1s","TLSSkipVerify":1}}""",
        "Check.TLSSkipVerify is '1'; it must be true or false.")]
    [InlineData(
        """{"Name":"a","Port":1,"Check":{"HTTP":"http://10.0.0.7/","Interval":"1s","Method":"POST"}}""",
        "Check.Method is 'POST'; it must be GET or HEAD.")]
    [InlineData(
        """{"Name":"a","Port":1,"Check":{"HTTP":"http://10.0.0.7/","Interval":"1s","Header":{"A":"b"}}}""",
        "Check.Header is '{\"A\":\"b\"}'; it must be an object with arrays of strings.")]
    public void Wrong_input_is_refused(string json, string message)
    {
        var error = Assert.Throws<ConsulException>(() => Read(json));
        Assert.Equal(400, error.Status);
        Assert.StartsWith(message, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10s", 10_000)]
    [InlineData("1m30s", 90_000)]
    [InlineData("0.5h", 1_800_000)]
    [InlineData("1.5s250ms", 1_750)]
    [InlineData("0", 0)]
    [InlineData("", null)]
    [InlineData("10", null)]
    [InlineData("s", null)]
    [InlineData("-1s", null)]
    [InlineData("-00:00:01", null)]
    [InlineData("1M", null)]
    [InlineData("1..5s", null)]
    [InlineData("9999999h", null)]
    public void Durations_have_the_form_of_Go(string text, int? milliseconds) =>
        Assert.Equal(milliseconds, ConsulRequest.ParseDuration(text)?.TotalMilliseconds);

    private static ConsulService Read(string json) =>
        ServiceRequests.ReadService(ConsulFields.Parse(Encoding.UTF8.GetBytes(json)), "10.0.0.7");
}
