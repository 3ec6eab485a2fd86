using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Sampan.Sharding;
using Sampan.TestSupport;

namespace Sampan.Npgsql.Tests;

/// <summary>Tests the stored form of suspended tenants, drained servers and removed databases.</summary>
public sealed class MarkTests
{
    private readonly Dictionary<string, string?> _stored = JsonSerializer.Deserialize<Dictionary<string, string?>>(
        File.ReadAllText(Path.Combine(RepositoryRoot.Path, "tests/compatibility/shard-marks-1.json"))) ?? [];

    [Fact]
    public void Format_1_is_read_and_written_outside_the_section_of_the_map()
    {
        var marks = ShardMapReader.Read("crm", _stored).Marks;
        Assert.Equal(["globex", "a", "crm_acme"], [.. marks.Suspended, .. marks.Drained, .. marks.Removed]);

        var written = _stored.Where(one => one.Key.StartsWith("Shards:", StringComparison.Ordinal)).ToDictionary();
        MapMarks.Set(written, "crm", nameof(marks.Suspended), "globex", "true");
        MapMarks.Set(written, "crm", nameof(marks.Drained), "a", "true");
        MapMarks.Set(written, "crm", nameof(marks.Removed), "acme.mjq5h2k7d", "crm_acme");
        Assert.Equal(_stored, written);
    }

    [Theory]
    [InlineData("Format", "2", "is \"2\"; it must be 1")]
    [InlineData("Suspended:acme", "yes", "is \"yes\"; it must be true or false")]
    [InlineData("Paused:acme", "true", "Paused is unknown")]
    public void An_invalid_mark_is_refused(string setting, string value, string reason)
    {
        _stored[$"ShardMarks:crm:{setting}"] = value;
        Assert.Contains(reason, Assert.Throws<FormatException>(() => ShardMapReader.Read("crm", _stored)).Message);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_release_that_arrives_during_a_read_is_not_mixed_with_the_previous_one(bool addsTenant)
    {
        var without = _stored.Where(one => !one.Key.EndsWith(":acme", StringComparison.Ordinal)).ToDictionary();
        using var configuration = new ConfigurationRoot(
            [addsTenant ? new Changing(without, _stored) : new Changing(_stored, without)]);
        Assert.Equal(addsTenant, ShardMapReader.Read("crm", configuration).Places.ContainsKey("acme"));
    }

    // Its values change when the last place is read.
    private sealed class Changing(Dictionary<string, string?> before, Dictionary<string, string?> after)
        : ConfigurationProvider
    {
        public override void Load() => Data = before;

        public override bool TryGet(string key, out string? value)
        {
            Data = key == "Shards:crm:Places:globex" ? after : Data;
            return base.TryGet(key, out value);
        }
    }
}
