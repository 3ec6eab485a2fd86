using System.Buffers.Binary;
using System.Globalization;
using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;

namespace Sampan.RocksDb.Tests;

/// <summary>
/// A program that writes numbered batches until a test kills it, or until a call fails. It prints the number of the
/// last batch after each flush.
/// </summary>
internal static class Writer
{
    // Few keys, so that batches overwrite and delete what earlier ones wrote.
    private const int Keys = 2000;

    private static readonly byte[] _position = "position"u8.ToArray();

    /// <summary>Writes to the database in the folder that the argument names.</summary>
    public static int Main(string[] arguments)
    {
        if (arguments.Length != 1)
        {
            return 2;
        }

        try
        {
            using var storage = TemporaryDatabase.OpenWithTables(arguments[0]);
            var batch = new StorageBatch();
            IStorageView? view = null;
            for (var number = ReadPosition(storage) + 1; ; number++)
            {
                Fill(batch, number);
                storage.Write(batch);
                if (number % 700 == 0)
                {
                    // The view divides its table, so that files and RocksDB's own buffers alternate.
                    view?.Dispose();
                    view = storage.Freeze();
                }

                if (number % 500 == 0)
                {
                    storage.Flush();
                    Console.WriteLine(number.ToString(CultureInfo.InvariantCulture));
                }
            }
        }
        catch (FileSystemException failure)
        {
            Console.WriteLine($"{failure.Operation} {failure.Failure}");
            return 1;
        }
    }

    /// <summary>Returns the number of the last batch that a storage contains; 0 if it is empty.</summary>
    public static int ReadPosition(IRegionStorage storage) =>
        storage.TryRead(_position, out var value) ? BinaryPrimitives.ReadInt32BigEndian(value.Span) : 0;

    /// <summary>Replaces the changes of a batch by those that belong to its number.</summary>
    public static void Fill(StorageBatch batch, int number)
    {
        batch.Clear();
        var prng = new Prng((ulong)number);
        Span<byte> key = stackalloc byte[sizeof(int)];
        var value = new byte[prng.NextBelow(2000)];
        prng.Fill(value);
        for (var i = prng.NextBelow(10); i > 0; i--)
        {
            BinaryPrimitives.WriteInt32BigEndian(key, prng.NextBelow(Keys));
            batch.Put(key, value);
        }

        if (prng.Chance(1, 10))
        {
            var end = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32BigEndian(key, prng.NextBelow(Keys));
            BinaryPrimitives.WriteInt32BigEndian(end, prng.NextBelow(Keys));
            batch.DeleteRange(KeyRange.Between(key.ToArray(), end));
        }

        BinaryPrimitives.WriteInt32BigEndian(key, number);
        batch.Put(_position, key);
    }
}
