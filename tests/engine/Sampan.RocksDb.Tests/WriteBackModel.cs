using System.Collections.Immutable;
using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;
using Sampan.RocksDb.WriteBack;
using Contents = System.Collections.Immutable.ImmutableSortedDictionary<byte[], byte[]>;

namespace Sampan.RocksDb.Tests;

/// <summary>
/// Makes random calls of a <see cref="WriteBackStorage"/>, and compares all results with a sorted dictionary. Drains
/// run at random moments, with reads and full disks between their parts.
/// </summary>
internal sealed class WriteBackModel : IDisposable
{
    // Above all random keys. Each batch writes its number here, as a region does with its applied index.
    private static readonly byte[] _numberKey = [255, 255, 255];

    private readonly Prng _prng;
    private readonly Func<IRegionStorage?, IRegionStorage> _restart;
    private readonly int _tableBytes;
    private readonly int _keys;
    private readonly Queue<Action> _drains = new();
    private readonly List<(IStorageView View, Contents Contents)> _views = [];
    private readonly List<(IStorageCursor Cursor, Queue<KeyValuePair<byte[], byte[]>> Expected)> _cursors = [];

    // The contents after each batch, and how many batches are certainly durable.
    private readonly List<Contents> _history =
    [
        ImmutableSortedDictionary.Create<byte[], byte[]>(
            Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right))),
    ];

    private int _flushed;
    private IRegionStorage _disk;
    private FaultyStorage _below;
    private WriteBackStorage _storage;

    /// <summary>A model whose function returns what a crash leaves of a storage, or an empty one for null.</summary>
    public WriteBackModel(Prng prng, Func<IRegionStorage?, IRegionStorage> restart)
    {
        _prng = prng;
        _restart = restart;
        _tableBytes = 1 << prng.NextBetween(9, 17);
        _keys = 1 << prng.NextBetween(3, 11);
        _disk = restart(null);
        (_below, _storage) = Open();
    }

    /// <summary>Makes some calls, and then compares everything.</summary>
    public void Run(int steps)
    {
        for (var i = 0; i < steps; i++)
        {
            Step();
        }

        Expect(_storage, _history[^1]);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // The last drain opens further readers.
        _storage.Dispose();
        CloseReaders();
    }

    private static void Expect(WriteBackStorage storage, Contents expected)
    {
        using var view = storage.Freeze();
        using var cursor = view.Scan(KeyRange.All);
        Assert.False(Advance(cursor, new(expected), int.MaxValue));
    }

    // Returns whether the cursor can have more keys.
    private static bool Advance(IStorageCursor cursor, Queue<KeyValuePair<byte[], byte[]>> rest, int keys)
    {
        for (var i = 0; i < keys; i++)
        {
            Assert.Equal(rest.Count > 0, cursor.Next());
            if (!rest.TryDequeue(out var expected))
            {
                return false;
            }

            Assert.True(cursor.Key.Span.SequenceEqual(expected.Key), "the cursor has the next key");
            Assert.True(cursor.Value.Span.SequenceEqual(expected.Value), "the cursor has its value");
        }

        return true;
    }

    private static bool Succeeds(Action call)
    {
        try
        {
            call();
            return true;
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            return false;
        }
    }

    private (FaultyStorage Below, WriteBackStorage Storage) Open()
    {
        var below = new FaultyStorage(_disk) { Fault = ReadAndMaybeFail };
        return (below, new WriteBackStorage(below, _tableBytes, _drains.Enqueue));
    }

    private FileFailure? ReadAndMaybeFail()
    {
        Read();
        return _prng.Chance(1, 10) ? FileFailure.NoSpace : null;
    }

    private void Step()
    {
        switch (_prng.NextBelow(200))
        {
            case 0:
                Restart(isCrash: _prng.Chance(3, 4));
                break;
            case 1:
                _flushed = Succeeds(_storage.Flush) ? _history.Count - 1 : _flushed;
                break;
            case 2:
                _below.IsThrottled = _prng.Chance(1, 4);
                break;
            case < 12 when _drains.TryDequeue(out var drain):
                drain();
                break;
            case < 100:
                Write();
                break;
            default:
                Read();
                break;
        }
    }

    private void Write()
    {
        var batch = new StorageBatch();
        var contents = _history[^1].ToBuilder();
        for (var left = _prng.NextBelow(_prng.Chance(1, 10) ? 100 : 10); left > 0; left--)
        {
            Change(batch, contents);
        }

        contents[_numberKey] = BitConverter.GetBytes(_history.Count);
        batch.Put(_numberKey, contents[_numberKey]);
        if (Succeeds(() => _storage.Write(batch)))
        {
            _history.Add(contents.ToImmutable());
        }
    }

    private void Change(StorageBatch batch, Contents.Builder contents)
    {
        var key = DrawKey();
        switch (_prng.NextBelow(100))
        {
            case 0:
                var range = _prng.Chance(1, 2) ? KeyRange.Between(key, DrawKey()) : KeyRange.Of(key);
                batch.DeleteRange(range);
                contents.RemoveRange([.. contents.Keys.Where(one => range.Contains(one))]);
                break;
            case < 20:
                batch.Delete(key);
                contents.Remove(key);
                break;
            default:
                var value = new byte[_prng.NextBelow(_prng.Chance(1, 20) ? 2000 : 20)];
                _prng.Fill(value);
                batch.Put(key, value);
                contents[key] = value;
                break;
        }
    }

    private void Read()
    {
        switch (_prng.NextBelow(10))
        {
            case 0:
                _views.Add((_storage.Freeze(), _history[^1]));
                break;
            case 1 or 2 when _views.Count > 0:
                var closed = _prng.NextBelow(_views.Count);
                _views[closed].View.Dispose();
                _views.RemoveAt(closed);
                break;
            case 3 or 4 when _views.Count > 0:
                var (view, contents) = _views[_prng.NextBelow(_views.Count)];
                ReadView(view, contents);
                break;
            case 5 or 6 when _cursors.Count > 0:
                MoveCursor(_prng.NextBelow(_cursors.Count));
                break;
            default:
                var key = DrawKey();
                var found = _storage.TryRead(key, out var value) ? value.ToArray() : null;
                Assert.Equal(_history[^1].GetValueOrDefault(key), found);
                break;
        }
    }

    private void ReadView(IStorageView view, Contents contents)
    {
        var key = DrawKey();
        var isFound = view.TryReadFromMemory(key, out var value) ?? view.TryRead(key, out value);
        Assert.Equal(contents.GetValueOrDefault(key), isFound ? value.ToArray() : null);

        var range = _prng.Chance(1, 4) ? KeyRange.From(key) : KeyRange.Between(key, DrawKey());
        var expected = contents.Where(pair => range.Contains(pair.Key));
        if (!range.IsUnbounded && _prng.Chance(1, 2))
        {
            _cursors.Add((view.ScanBack(range), new(expected.Reverse())));
        }
        else
        {
            _cursors.Add((_prng.Chance(1, 2) ? view.Scan(range) : view.ScanOnce(range), new(expected)));
        }
    }

    private void MoveCursor(int index)
    {
        var (cursor, rest) = _cursors[index];
        if (!Advance(cursor, rest, _prng.NextBelow(200)))
        {
            cursor.Dispose();
            _cursors.RemoveAt(index);
        }
    }

    private void Restart(bool isCrash)
    {
        CloseReaders();
        _drains.Clear();
        _below.Fault = () => isCrash ? FileFailure.Device : null;
        _storage.Dispose();
        if (!isCrash && _disk is not IDisposable)
        {
            // RocksDB flushes when it is closed.
            _disk.Flush();
        }

        _disk = _restart(_disk);
        (_below, _storage) = Open();
        var kept = _storage.TryRead(_numberKey, out var number) ? BitConverter.ToInt32(number.Span) : 0;
        Assert.InRange(kept, isCrash ? _flushed : _history.Count - 1, _history.Count - 1);
        Expect(_storage, _history[kept]);
        _history.RemoveRange(kept + 1, _history.Count - kept - 1);
        _flushed = kept;
    }

    private void CloseReaders()
    {
        _cursors.ForEach(open => open.Cursor.Dispose());
        _cursors.Clear();
        _views.ForEach(open => open.View.Dispose());
        _views.Clear();
    }

    // Keys share long prefixes, end in zeros, and are prefixes of each other.
    private byte[] DrawKey()
    {
        var key = new List<byte>();
        for (var number = _prng.NextBelow(_keys); number > 0; number = (number - 1) / 4)
        {
            key.AddRange(((number - 1) % 4) switch
            {
                0 => [0],
                1 => [7, 7, 7, 7, 7],
                2 => [7, 7, 7, 7, 8],
                _ => (byte[])[254],
            });
        }

        return [.. key];
    }
}
