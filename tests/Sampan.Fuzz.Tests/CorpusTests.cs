using System.Diagnostics;
using Sampan.TestSupport.Levels;

namespace Sampan.Fuzz.Tests;

/// <summary>
/// Tests that every decoder fulfills its contract (I-60) for valid inputs, including 200 messages of real stores, for
/// all their truncations and flipped bits, and for all inputs that once violated it, which are the files in
/// <c>corpus</c>.
/// </summary>
public sealed class CorpusTests
{
    // In data that a decoder only copies, only every 61st byte is changed.
    private const int CarriedStep = 61;

    /// <summary>The names of the targets.</summary>
    public static TheoryData<string> Targets => [.. FuzzTargets.All.Select(target => target.Name)];

    [Theory]
    [MemberData(nameof(Targets))]
    public void Every_valid_input_is_taken_and_comes_back(string name)
    {
        var target = Find(name);
        var seeds = target.Seeds().ToList();
        Assert.NotEmpty(seeds);
        seeds.ForEach(target.Try);
        // Only queries have no result that could be encoded again.
        Assert.True(name == "query" || seeds.TrueForAll(seed => target.Decode(seed) is not null), "a seed was refused");
    }

    [Theory]
    [MemberData(nameof(Targets))]
    [Trait("Level", "Sweep")]
    public void Every_truncation_and_flipped_bit_keeps_the_contract(string name)
    {
        var target = Find(name);
        foreach (var seed in target.Seeds())
        {
            for (var i = 0; i < seed.Length; i += TestLevel.Stride * (i < target.HeadBytes ? 1 : CarriedStep))
            {
                target.Try(seed[..i]);
                for (var bit = 0; bit < 8; bit++)
                {
                    var changed = seed.ToArray();
                    changed[i] ^= (byte)(1 << bit);
                    target.Try(changed);
                }
            }
        }
    }

    [Theory]
    [MemberData(nameof(Targets))]
    public void What_once_broke_the_contract_does_so_no_more(string name)
    {
        var folder = Path.Combine(AppContext.BaseDirectory, "corpus", name);
        foreach (var file in Directory.Exists(folder) ? Directory.GetFiles(folder) : [])
        {
            Find(name).Try(File.ReadAllBytes(file));
        }
    }

    [Fact]
    public void A_decoder_that_takes_long_or_much_breaks_the_contract()
    {
        var target = new FuzzTarget { Name = "test", Seeds = () => [], Decode = Decode };
        target.Try([]);
        Assert.Contains("takes more than", Assert.Throws<InvalidOperationException>(() => target.Try([1])).Message);
        Assert.Contains("allocates", Assert.Throws<InvalidOperationException>(() => target.Try([2])).Message);

        static Func<byte[]>? Decode(byte[] bytes)
        {
            var began = Stopwatch.GetTimestamp();
            while (bytes is [1] && Stopwatch.GetElapsedTime(began) < TimeSpan.FromMilliseconds(51))
            {
                // Simulates a slow decoder.
            }

            GC.KeepAlive(bytes is [2] ? new byte[100_000] : null);
            return null;
        }
    }

    private static FuzzTarget Find(string name) =>
        FuzzTargets.Find(name) ?? throw new InvalidOperationException($"no target {name}");
}
