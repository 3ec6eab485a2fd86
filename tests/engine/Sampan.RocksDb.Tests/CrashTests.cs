using System.Diagnostics;
using System.Globalization;
using Sampan.Base;
using Sampan.Engine;
using Sampan.Testing.Regions;

namespace Sampan.RocksDb.Tests;

/// <summary>
/// Kills a program that writes (<see cref="Writer"/>). Its database must contain all batches up to one of them, which
/// is not before the last flush. SAMPAN_ROUNDS sets the number of rounds, and SAMPAN_SEED selects other moments.
/// </summary>
[Trait("Level", "Slow")]
public sealed class CrashTests : IDisposable
{
    private readonly TemporaryDatabase _database = new();

    // What the database must contain.
    private readonly SimulatedRegionStorage _twin = new();
    private readonly StorageBatch _batch = new();

    [Fact]
    public async Task A_killed_process_loses_only_what_it_did_not_flush()
    {
        var prng = new Prng((ulong)Setting("SAMPAN_SEED", 1));
        for (var round = Setting("SAMPAN_ROUNDS", 6); round > 0; round--)
        {
            var flushed = await WriteAndKillAsync(prng.NextBetween(1, 12), prng.NextBelow(20_000));
            using var storage = _database.Open();
            var position = Writer.ReadPosition(storage);
            Assert.True(position >= flushed, $"the database ends at batch {position}, but {flushed} was flushed");
            Advance(position);
            Compare(storage);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _database.Dispose();

    private static int Setting(string name, int otherwise) =>
        int.Parse(
            Environment.GetEnvironmentVariable(name) ?? otherwise.ToString(CultureInfo.InvariantCulture),
            CultureInfo.InvariantCulture);

    // Returns the last batch that was flushed for certain.
    private async Task<int> WriteAndKillAsync(int flushes, int spins)
    {
        var start = new ProcessStartInfo(
            Environment.ProcessPath ?? "dotnet", [typeof(Writer).Assembly.Location, _database.Folder])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start);
        Assert.NotNull(process);
        var flushed = 0;
        for (var i = 0; i < flushes; i++)
        {
            var line = await process.StandardOutput.ReadLineAsync(CancellationToken.None);
            flushed = int.Parse(line ?? string.Empty, CultureInfo.InvariantCulture);
        }

        // The program is between two flushes or in one of them.
        Thread.SpinWait(spins);
        process.Kill();
        await process.WaitForExitAsync(CancellationToken.None);
        return flushed;
    }

    private void Advance(int position)
    {
        for (var number = Writer.ReadPosition(_twin) + 1; number <= position; number++)
        {
            Writer.Fill(_batch, number);
            _twin.Write(_batch);
        }

        _twin.Flush();
    }

    private void Compare(RocksDbStorage storage)
    {
        using var expected = _twin.Freeze();
        using var found = storage.Freeze();
        using var expectedKeys = expected.Scan(KeyRange.All);
        using var foundKeys = found.Scan(KeyRange.All);
        while (expectedKeys.Next())
        {
            Assert.True(foundKeys.Next());
            Assert.Equal(expectedKeys.Key.Span, foundKeys.Key.Span);
            Assert.Equal(expectedKeys.Value.Span, foundKeys.Value.Span);
        }

        Assert.False(foundKeys.Next());
    }
}
