using Microsoft.Extensions.Configuration;
using Sampan.Documents;
using Sampan.Following;

namespace Sampan.Configuration.Tests;

/// <summary>Purpose: each instance decides by itself whether it belongs to a rollout, always alike.</summary>
public sealed class RolloutTests
{
    private static readonly Dictionary<string, string> _labels = new() { ["version"] = "1.5.0", ["zone"] = "b" };

    [Fact]
    public void A_higher_percentage_only_adds_instances()
    {
        var instances = Enumerable.Range(0, 10_000).Select(number => $"host-{number}:8080").ToArray();
        var before = new HashSet<string>();
        foreach (var percent in new[] { 1, 10, 50, 99, 100 })
        {
            var rollout = new Rollout { Release = 7, Percent = percent };
            var now = instances.Where(instance => rollout.Contains(instance, _labels)).ToHashSet();
            Assert.Superset(before, now);
            Assert.InRange(now.Count, (percent * 100) - 200, (percent * 100) + 200);
            before = now;
        }

        Assert.Equal(instances.Length, before.Count);
    }

    [Fact]
    public void All_labels_must_match()
    {
        Assert.True(Contains(("version", "1.5.0")));
        Assert.True(Contains(("version", "1.5.0"), ("zone", "b")));
        Assert.False(Contains(("version", "1.5.0"), ("zone", "a")));
        Assert.False(Contains(("rack", "1")));
        static bool Contains(params (string Name, string Value)[] labels) =>
            new Rollout { Labels = new(labels.ToDictionary(label => label.Name, label => label.Value)) }
                .Contains("host", _labels);
    }

    [Theory]
    [InlineData("", null, null)]
    [InlineData(":5001", "urls", "http://localhost:5001;https://localhost:5002")]
    [InlineData(":5001", "urls", " http://*:5001/ ")]
    [InlineData(":8080", "http_ports", "8080;8081")]
    [InlineData(":8081", "Kestrel:Endpoints:Grpc:Url", "http://*:8081")]
    [InlineData("", "urls", "http://localhost:0")]
    [InlineData("", "urls", "http://localhost")]
    public void An_instance_has_the_name_of_its_host_and_port(string expected, string? setting, string? value)
    {
        var host = new ConfigurationManager();
        if (setting is not null)
        {
            host[setting] = value;
        }

        Assert.Equal(Environment.MachineName.ToLowerInvariant() + expected, Instance.DefaultName(host));
    }
}
