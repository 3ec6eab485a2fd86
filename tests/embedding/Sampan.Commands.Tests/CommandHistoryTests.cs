using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Commands.Tests;

/// <summary>Purpose: a history of many chunks keeps each command, and does not copy itself as it grows.</summary>
public sealed class CommandHistoryTests
{
    [Fact]
    public void A_long_history_is_allocated_once_and_decodes_to_the_same_commands()
    {
        var history = new CommandHistory([1, 2]);
        var parts = Enumerable.Range(0, 3000)
            .Select(i => Enumerable.Repeat((byte)(i % 251), i == 1000 ? 70_000 : i % 500).ToArray()).ToArray();
        var before = GC.GetAllocatedBytesForCurrentThread();
        foreach (var part in parts)
        {
            history.Add(new Command(new LogId(1, 2), 3, default), part);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, history.CommandBytes * 3L / 2);
        Assert.All([history, CommandHistory.Decode(history.Encode())], one => Assert.Equal(
            parts.Select(part => Convert.ToHexString(part)),
            one.ReadCommands().Select(command => Convert.ToHexString(command.Payload.Span)),
            StringComparer.Ordinal));
    }
}
