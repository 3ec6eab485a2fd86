using Sampan.Base;
using Sampan.Durability;

namespace Sampan.Embedding.Tests.Durability;

/// <summary>Purpose: a <see cref="RocksState"/> behaves as a sorted dictionary, whatever is committed.</summary>
public sealed class ReadyStateInRocksTests : ReadyStateTests<ReadyStates.InRocks>
{
    [Fact]
    public void Reads_see_the_open_transaction_and_no_undone_command()
    {
        var folder = Directory.CreateTempSubdirectory("sampan-rocks-");
        using (var state = new ReadyStates.InRocks())
        {
            ((IAtomicState)state).Open(new() { Directory = folder.FullName, Group = 1, Services = new NoServices() });
            Compare(state, new Prng(1));
        }

        folder.Delete(recursive: true);
    }

    private static void Compare(RocksState state, Prng prng)
    {
        IAtomicState atomic = state;
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal);
        for (var step = 0; step < 1000; step++)
        {
            var changed = new SortedDictionary<string, string>(model, StringComparer.Ordinal);
            atomic.BeginCommand();
            Change(state, changed, prng);
            Change(state, changed, prng);
            var keeps = prng.Chance(3, 4);
            (keeps ? (Action)atomic.KeepCommand : atomic.UndoCommand)();
            model = keeps ? changed : model;
            if (prng.Chance(1, 50))
            {
                atomic.Commit([(step, [1])]);
            }

            var key = NextKey(prng);
            var text = Convert.ToHexString(key);
            Assert.Equal(model.GetValueOrDefault(text), state.Get(key) is { } got ? Convert.ToHexString(got) : null);
            Assert.Equal(
                model.Where(pair => pair.Key.StartsWith(text, StringComparison.Ordinal)).Select(p => (p.Key, p.Value)),
                state.ScanPrefix(key).Select(pair => (Convert.ToHexString(pair.Key), Convert.ToHexString(pair.Value))));
        }
    }

    private static void Change(RocksState state, SortedDictionary<string, string> model, Prng prng)
    {
        var (key, other) = (NextKey(prng), NextKey(prng));
        var (text, otherText) = (Convert.ToHexString(key), Convert.ToHexString(other));
        switch (prng.NextBelow(20))
        {
            case 0:
                state.DeleteRange(key, other);
                model.Keys.Where(one => string.CompareOrdinal(one, text) >= 0)
                    .Where(one => string.CompareOrdinal(one, otherText) < 0).ToList().ForEach(one => model.Remove(one));
                break;
            case < 6:
                state.Delete(key);
                model.Remove(text);
                break;
            default:
                state.Put(key, other);
                model[text] = otherText;
                break;
        }
    }

    private static byte[] NextKey(Prng prng) =>
        [.. Enumerable.Range(0, prng.NextBelow(4)).Select(_ => (byte)(prng.NextBelow(4) - 1))];
}
