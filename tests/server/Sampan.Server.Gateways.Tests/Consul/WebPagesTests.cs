using System.Net;
using Microsoft.AspNetCore.Http;
using Sampan.Server.Gateways.Consul;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>Purpose: a page cannot read a gateway on loopback by letting its own name resolve to it.</summary>
public sealed class WebPagesTests
{
    [Theory]
    [InlineData("127.0.0.1", "page.example:8500", true)]
    [InlineData("::1", "page.example.", true)]
    [InlineData("::ffff:127.0.0.2", "localhost.example", true)]
    [InlineData("127.0.0.1", "127.0.0.1.example", true)]
    [InlineData("127.0.0.1", "127.0.0.1:8500", false)]
    [InlineData("::1", "[::1]:8500", false)]
    [InlineData("127.0.0.1", "localhost:8500", false)]
    [InlineData("127.0.0.1", "consul.localhost", false)]
    [InlineData("127.0.1.1", "db1:8500", false)]
    [InlineData("10.0.0.1", "consul.example:8500", false)]
    public void On_loopback_a_public_name_is_refused(string address, string host, bool isRefused)
    {
        var http = new DefaultHttpContext
        {
            Connection = { LocalIpAddress = IPAddress.Parse(address) },
            Request = { Host = new HostString(host) },
        };

        Assert.Equal(isRefused, WebPages.FindRefusal(http) is not null);
    }
}
