using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Sampan.RateLimiting.Tests;

/// <summary>Purpose: each wrong rule has an error that names the setting and says what is allowed.</summary>
public sealed class QuotaOptionsTests
{
    [Theory]
    [InlineData("PerSecond=1000", "1000 per second, KeepShare when disconnected")]
    [InlineData("PerSecond=5 WhenDisconnected=reject", "5 per second, Reject when disconnected")]
    [InlineData("Permits=100 Window=00:01:00", "100 in 00:01:00")]
    [InlineData("Permits=1 Window=00:00:10 WhenDisconnected=Reject", "1 in 00:00:10")]
    [InlineData("Permits=10000 Window=1h Partitions=5", "10000 in 01:00:00, 5 partitions in etcd keys")]
    public void Rules_are_read(string settings, string rule) =>
        Assert.Equal(rule, QuotaOptions.Read(Section(settings)).ToString());

    [Theory]
    [InlineData("", "PerSecond: The rule is missing: set PerSecond, or Permits and Window.")]
    [InlineData("PerSecond=0", "PerSecond: 0 is not from 1 to 10000000.")]
    [InlineData("PerSecond=-5", "PerSecond: -5 is not from 1 to 10000000.")]
    [InlineData("PerSecond=1.5", "PerSecond: \"1.5\" is not a whole number.")]
    [InlineData(
        "PerSecond=1 Permits=1", "PerSecond: PerSecond cannot be combined with Permits and Window.")]
    [InlineData("Permits=5", "Window: It is missing; Permits needs it.")]
    [InlineData("Window=00:01:00", "Permits: It is missing; Window needs it.")]
    [InlineData("Permits=10000001 Window=1m", "Permits: 10000001 is not from 1 to 10000000.")]
    [InlineData("PerSecond=1 Partitions=0", "Partitions: 0 is not from 1 to 100000.")]
    [InlineData("Permits=5 Window=00:00:09", "Window: 00:00:09 is not from 00:00:10 to 1.00:00:00.")]
    [InlineData("Permits=5 Window=soon", "Window: \"soon\" is not a time like 1m or 00:01:00.")]
    [InlineData("PerSecond=5 WhenDisconnected=2", "WhenDisconnected: \"2\" is not KeepShare or Reject.")]
    [InlineData(
        "Permits=5 Window=00:01:00 WhenDisconnected=KeepShare",
        "WhenDisconnected: KeepShare needs PerSecond. With Permits, requests are rejected while the cluster does not"
            + " answer.")]
    public void Wrong_rules_are_refused(string settings, string error) => Assert.Equal(
        $"Quotas:a:{error}",
        Assert.Throws<OptionsValidationException>(() => QuotaOptions.Read(Section(settings))).Message);

    [Fact]
    public void The_rule_can_be_checked_before_a_release_is_used()
    {
        var rule = new QuotaOptions { PerSecond = 0 };
        var results = new List<ValidationResult>();
        Assert.False(Validator.TryValidateObject(rule, new ValidationContext(rule), results, true));
        Assert.Equal("0 is not from 1 to 10000000.", Assert.Single(results).ErrorMessage);
        Assert.Equal("PerSecond", Assert.Throws<ArgumentException>(rule.Validate).ParamName);
    }

    private static IConfigurationSection Section(string settings)
    {
        var configuration = new ConfigurationManager();
        foreach (var setting in settings.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            configuration[$"Quotas:a:{setting.Split('=')[0]}"] = setting.Split('=')[1];
        }

        return configuration.GetSection("Quotas:a");
    }
}
