using Sampan.Io;
using Sampan.Testing.Files;
using Sampan.TestSupport.Levels;

namespace Sampan.Store.Tests;

/// <summary>
/// Tests that every request is answered, for any disk failure and any time of a stop, and that a failure is reported
/// once, with its cause. The store's own invariants assert that no request is answered twice (I-34).
/// </summary>
public sealed class RequestSweepTests
{
    private static readonly TimeSpan _whole = TimeSpan.FromSeconds(2);

    [Theory]
    [InlineData(FileFailure.Device, false)]
    [InlineData(FileFailure.Device, true)]
    [InlineData(FileFailure.NoSpace, false)]
    [InlineData(FileFailure.NoSpace, true)]
    [Trait("Level", "Slow")]
    public void Every_request_is_answered_whichever_call_of_the_disk_fails(FileFailure failure, bool isLasting)
    {
        var clean = new ProcessUnderTest();
        var before = Enum.GetValues<FileCallKind>().ToDictionary(kind => kind, clean.Files.CountOf);
        clean.Script(_whole);
        Assert.Empty(clean.Failures);
        Assert.Empty(clean.Unanswered);
        var failed = 0;
        foreach (var kind in Enum.GetValues<FileCallKind>())
        {
            for (var nth = 1L; nth <= clean.Files.CountOf(kind) - before[kind]; nth++)
            {
                var fault = new FileFault { Kind = kind, Nth = nth, Failure = failure, IsLasting = isLasting };
                failed += Sweep(fault) ? 1 : 0;
            }
        }

        // Otherwise, the test would prove nothing.
        Assert.True(failed > 0, "no fault ended the store");
    }

    [Fact]
    [Trait("Level", "Sweep")]
    public void Every_request_is_answered_whenever_the_store_is_stopped()
    {
        for (var i = 0; i < TestLevel.Cases(400); i++)
        {
            var life = new ProcessUnderTest();
            life.Script(TimeSpan.FromMicroseconds(i * 533));
            life.Store.Stop("the test stopped it");
            life.Run(_whole);
            Assert.True(!life.Unanswered.Any(), $"stop {i}: no answer to {string.Join(", ", life.Unanswered)}");
            Assert.Empty(life.Failures);
            life.Store.Dispose();
        }
    }

    // Returns whether the store failed.
    private static bool Sweep(FileFault fault)
    {
        var life = new ProcessUnderTest();
        life.Files.AddFault(fault);
        life.Script(_whole);
        var hasFailed = life.Failures.Count > 0;
        Assert.Equal(hasFailed, life.Store.Failed.IsCompletedSuccessfully);
        Assert.True(life.Failures.Count <= 1, $"{fault}: told {life.Failures.Count} times");
        if (hasFailed)
        {
            Assert.True(!life.Unanswered.Any(), $"{fault}: no answer to {string.Join(", ", life.Unanswered)}");
        }

        life.Store.Stop("the test stopped it");
        life.Run(_whole);
        Assert.True(!life.Unanswered.Any(), $"{fault}: no answer after its stop to {life.Unanswered.FirstOrDefault()}");
        return hasFailed;
    }
}
