using Sampan.Base;
using Sampan.Cli.Commands;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: durations and sizes are written as docs/reference/units.md says.</summary>
public sealed class UnitsTests
{
    [Theory]
    [InlineData("0", 0.0)]
    [InlineData("1ns", 0.0001)]
    [InlineData("1500us", 1.5)]
    [InlineData("1500µs", 1.5)]
    [InlineData("500MS", 500.0)]
    [InlineData(".5s", 500.0)]
    [InlineData(" +30 s", 30_000.0)]
    [InlineData("5m", 300_000.0)]
    [InlineData("1H30m", 5_400_000.0)]
    [InlineData("1d2h", 93_600_000.0)]
    [InlineData("00:00:05", 5000.0)]
    [InlineData("1.02:00:00", 93_600_000.0)]
    [InlineData("1:02:00:00", 93_600_000.0)]
    [InlineData("23:59:59.5", 86_399_500.0)]
    [InlineData("24.00:00:00", 2_073_600_000.0)]
    [InlineData("6M", null)]
    [InlineData("6 M ", null)]
    [InlineData("6M15d", null)]
    [InlineData("24:00:00", null)]
    [InlineData("-168:00:00", null)]
    [InlineData("36:00:00.5", null)]
    [InlineData("24:00", null)]
    [InlineData("", null)]
    [InlineData("5", null)]
    [InlineData("s", null)]
    [InlineData("1m30", null)]
    [InlineData("-1s", null)]
    [InlineData("1,5s", null)]
    [InlineData("1..5s", null)]
    [InlineData("9999999d9999999d", null)]
    [InlineData("9999999999999999999999999999d", null)]
    public void A_duration_has_units_or_colons(string text, double? milliseconds) =>
        Assert.Equal(milliseconds, Quantities.ParseDuration(text)?.TotalMilliseconds);

    [Theory]
    [InlineData("-1", -1L)]
    [InlineData("9223372036854775807", long.MaxValue)]
    [InlineData("2GB", 2_000_000_000L)]
    [InlineData("1.5 kib", 1536L)]
    [InlineData("1.5", null)]
    [InlineData("2G", null)]
    [InlineData("99999999TiB", null)]
    public void A_size_is_in_bytes_or_has_a_unit(string text, long? bytes) =>
        Assert.Equal(bytes, Quantities.ParseBytes(text));

    [Theory]
    [InlineData("90", 90L)]
    [InlineData("1m30s", 90L)]
    [InlineData("500ms", null)]
    public void A_setting_in_seconds_is_not_rounded(string text, long? seconds) =>
        Assert.Equal(seconds, Quantities.ParseCount(text, TimeSpan.FromSeconds(1)));

    [Theory]
    [InlineData("kv put a b --ttl 1h30m", true)]
    [InlineData("kv put a b --ttl 500ms", true)]
    [InlineData("kv put a b --ttl 6M", false)]
    [InlineData("kv put a b --ttl 24:00:00", false)]
    [InlineData("pods --within 6M", false)]
    [InlineData("backup save a --alarm-after 1d2h", true)]
    [InlineData("backup save a --alarm-after Never", true)]
    [InlineData("pods --within 1m30s", true)]
    [InlineData("region pause --for -00:01:00", false)]
    [InlineData("bench put --value-size 4KiB", true)]
    [InlineData("bench put --value-size 4GiB", false)]
    public void Options_have_these_units(string line, bool isAccepted) =>
        Assert.Equal(isAccepted, SampanCommand.Parse(line.Split(' ')).Errors.Count == 0);
}
