using System.Text;
using Sampan.Mvcc;
using Sampan.Server.Alarms;
using Sampan.Testing;

namespace Sampan.Server.Tests.Stores;

/// <summary>Tests when a rejected release of a configuration is an alarm.</summary>
public sealed class ConfigurationChecksTests
{
    private const string Alarm = "/sampan/alarms/config.rejected/orders";
    private const string Rejecting = """
        {"releases":{"orders":1},"rejected":{"orders":{"release":2,"reason":"Db:Password cannot be decrypted"}}}
        """;

    private readonly ManualTime _time = new();
    private readonly MvccStore _keys = new();
    private readonly ConfigurationChecks _checks;

    public ConfigurationChecksTests() => _checks = new(StoreAlarms.Keys, _ => Task.FromResult(_keys.Freeze()), _time);

    [Fact]
    public async Task A_rejection_that_lasts_is_an_alarm_until_it_ends()
    {
        Put("a", Rejecting);
        Assert.Empty(await CheckAsync());
        var (key, text) = Assert.Single(await CheckAsync());
        Assert.Equal(Alarm, key);
        Assert.Contains("`sampan config status orders`", text, StringComparison.Ordinal);
        Assert.Empty(await CheckAsync(Alarm));

        Put("a", """{"releases":{"orders":3},"rejected":{}}""");
        Assert.Equal(
            [KeyValuePair.Create(Alarm, string.Empty)], await CheckAsync(Alarm, "/sampan/alarms/config.own/orders"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("""{"rejected":null}""")]
    [InlineData("""{"rejected":{"a/\u001b":1}}""")]
    [InlineData("""{"rejected":{"\ud800":1}}""")]
    public async Task A_wrong_record_hides_no_other(string record)
    {
        Put("a", record);
        Put("b", Rejecting);
        await CheckAsync();
        Assert.Equal(Alarm, Assert.Single(await CheckAsync()).Key);
    }

    private void Put(string instance, string record)
    {
        var transaction = _keys.Begin();
        transaction.Put(
            Encoding.UTF8.GetBytes($"/sampan/applied/orders/{instance}"), Encoding.UTF8.GetBytes(record), lease: 0);
        transaction.Commit();
    }

    private Task<IReadOnlyList<KeyValuePair<string, string>>> CheckAsync(params string[] stored)
    {
        _time.Advance(TimeSpan.FromSeconds(30));
        return _checks.FindChangesAsync(stored.ToHashSet(StringComparer.Ordinal), CancellationToken.None);
    }
}
