using FsCheck;
using FsCheck.Fluent;
using Sampan.Base;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Log;
using Sampan.Testing.Files;
using Sampan.TestSupport;

namespace Sampan.Storage.Tests.Log;

/// <summary>
/// Tests damaged logs that contain valid batches of several groups. SAMPAN_FUZZ sets the number of cases.
/// </summary>
public sealed class LogFuzzTests
{
    private static readonly Config Many = RandomCases.Of(usual: 300);

    /// <summary>
    /// With one fault, the log is refused or complete, or only a last batch without a sync marker is missing.
    /// </summary>
    [Fact]
    public void A_log_with_one_wound_is_refused_or_says_the_truth() =>
        Prop.ForAll(Seeds(), seed =>
        {
            var prng = new Prng((ulong)seed);
            var (disk, states, isMarked) = Written(prng);
            var wound = LogWound.Draw(prng, disk);
            wound.Strike(disk, prng);
            var found = TryDescribe(disk);
            Assert.True(
                found is null || found == states[^1] || (!isMarked && found == states[^2]),
                $"{wound}: {found}");
            return true;
        }).Check(Many);

    /// <summary>
    /// With several faults, the log is refused, or has the state after one of its batches, but never another state.
    /// </summary>
    [Fact]
    public void A_log_with_several_wounds_invents_nothing() =>
        Prop.ForAll(Seeds(), seed =>
        {
            var prng = new Prng((ulong)seed);
            var (disk, states, _) = Written(prng);
            for (var wounds = prng.NextBetween(2, 6); wounds > 0; wounds--)
            {
                LogWound.Draw(prng, disk).Strike(disk, prng);
            }

            var found = TryDescribe(disk);
            Assert.True(found is null || states.Contains(found), found);
            return true;
        }).Check(Many);

    /// <summary>
    /// Several process runs use one disk. Each one ends by a power failure or a crash of the process at any time,
    /// including the start. No acknowledged data may be missing, and no start may be refused.
    /// </summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void Lives_that_end_anywhere_lose_nothing() =>
        Prop.ForAll(Seeds(), seed =>
        {
            var prng = new Prng((ulong)seed);
            LogLives.Run(prng, lives: prng.NextBetween(3, 20));
            return true;
        }).Check(Many);

    /// <summary>A complete body is accepted. A body that was truncated at any position is refused.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void A_body_that_was_cut_is_refused() =>
        Prop.ForAll(Seeds(), seed =>
        {
            var (header, body) = Encoded(new Prng((ulong)seed));
            Assert.Null(Take(header, body));
            for (var length = 0; length < body.Length; length++)
            {
                Assert.NotNull(Take(header, body[..length]));
            }

            return true;
        }).Check(Many.WithMaxTest(40));

    /// <summary>The decoder accepts or refuses any changed body. It allocates at most a multiple of its size.</summary>
    [Fact]
    public void A_body_that_was_changed_is_taken_or_refused() =>
        Prop.ForAll(Seeds(), seed =>
        {
            var prng = new Prng((ulong)seed * 31);
            var (header, body) = Encoded(prng);
            for (var changes = prng.NextBetween(1, 5); changes > 0; changes--)
            {
                body[prng.NextBelow(body.Length)] = (byte)prng.NextBelow(256);
            }

            var length = prng.Chance(1, 3) ? prng.NextBelow(body.Length + 1) : body.Length;
            var before = GC.GetAllocatedBytesForCurrentThread();
            Take(header, body[..length]);
            return GC.GetAllocatedBytesForCurrentThread() - before < (6L * body.Length) + (256 * 1024);
        }).Check(Many);

    private static Arbitrary<int> Seeds() => Gen.Choose(1, int.MaxValue).ToArbitrary();

    private static (SimulatedFileSystem Disk, List<string> States, bool IsMarked) Written(Prng prng)
    {
        var disk = LogScripts.Disk(prng.Next());
        var model = new LogModel();
        var states = new List<string> { model.Describe() };
        using var log = LogScripts.Open(disk);
        for (var batches = prng.NextBetween(1, 30); batches > 0; batches--)
        {
            var batch = LogScripts.Draw(prng, model);
            log.Append(batch);
            model.Take(batch);
            states.Add(model.Describe());
        }

        var isMarked = prng.Chance(1, 2);
        if (isMarked)
        {
            log.MarkIdle();
        }

        return (disk, states, isMarked);
    }

    private static (BlockHeader Header, byte[] Body) Encoded(Prng prng)
    {
        var model = new LogModel();
        var buffer = new BatchBuffer(LogScripts.Options.Owner);
        for (var batches = prng.NextBetween(1, 6); batches > 0; batches--)
        {
            var batch = LogScripts.Draw(prng, model);
            batch.Tasks.ForEach(buffer.Add);
            batch.Records.ForEach(buffer.Add);
            model.Take(batch);
        }

        var body = buffer.Body.ToArray();
        return (new BlockHeader(HeaderKind.Batch, 1, 2, 1, body.Length, buffer.Records, BodyCrc: 0), body);
    }

    private static string? Take(BlockHeader header, byte[] body) =>
        new LogReplay(LogScripts.Options.Owner).Take(header, body);

    private static string? TryDescribe(SimulatedFileSystem disk)
    {
        try
        {
            // The log was opened before, so the identity of a store would require that it exists.
            var options = LogScripts.Options with { MustExist = true };
            using var log = SegmentedLog.Open(disk, LogScripts.Folder, options, out var store);
            return LogModel.Describe(log, store);
        }
        catch (StorageDamagedException)
        {
            return null;
        }
    }
}
