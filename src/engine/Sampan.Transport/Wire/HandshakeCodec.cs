using System.Text;
using System.Text.Unicode;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Transport.Wire;

/// <summary>
/// The encoding of a <see cref="Handshake"/>. A later version that still supports this one keeps its fields and appends
/// its own.
/// </summary>
internal static class HandshakeCodec
{
    private const int ContactsMax = byte.MaxValue;
    private const int ContactBytesMin = 8 + 16 + 4;

    /// <summary>Writes a hello: the fields of a handshake, and those about the receiver.</summary>
    public static void WriteHello(ByteWriter writer, Handshake hello)
    {
        Write(writer, hello);
        var (store, group, proof) = hello.Expected;
        writer.UInt64(store.Value, group.Value, proof, hello.SecondProcess.Value);
    }

    /// <summary>Writes a handshake.</summary>
    public static void Write(ByteWriter writer, Handshake handshake)
    {
        writer.UInt32(handshake.Protocol);
        writer.UInt64(handshake.ClusterId);
        writer.UInt64(handshake.Store.Value);
        writer.UInt32(handshake.ProtocolMin);
        writer.Incarnation(handshake.Incarnation);
        writer.UInt64(handshake.Boot.Value);
        writer.UInt64(handshake.RecoveryGeneration);
        writer.Incarnation(handshake.RecordedReceiver);
        writer.Incarnation(handshake.RecoveredBy);
        writer.Byte(handshake.HoldsNothing ? (byte)1 : (byte)0);
        writer.UInt64(handshake.Acquaintance);
        WriteAddress(writer, handshake.Address);
        var contacts = Math.Min(handshake.Contacts.Count, ContactsMax);
        writer.Byte((byte)contacts);
        for (var i = 0; i < contacts; i++)
        {
            writer.UInt64(handshake.Contacts[i].Store.Value);
            writer.Incarnation(handshake.Contacts[i].Incarnation);
            WriteAddress(writer, handshake.Contacts[i].Address);
        }
    }

    /// <summary>Reads a handshake. The reader's state shows whether it is valid.</summary>
    public static Handshake Read(ref ByteReader reader) => ReadHead(ref reader) with
    {
        Incarnation = reader.Incarnation(),
        Boot = new BootId(reader.UInt64()),
        RecoveryGeneration = reader.UInt64(),
        RecordedReceiver = reader.Incarnation(),
        RecoveredBy = reader.Incarnation(),
        HoldsNothing = reader.Byte(highest: 1) == 1,
        Acquaintance = reader.UInt64(),
        Address = ReadAddress(ref reader),
        Contacts = ReadContacts(ref reader),
    };

    /// <summary>
    /// Reads a hello. If there is no common version, only the first fields are read, which is enough to refuse it with
    /// a clear reason. The fields that a later version appended are skipped.
    /// </summary>
    public static bool TryReadHello(ByteReader reader, out Handshake handshake)
    {
        var rest = reader;
        handshake = ReadHead(ref rest);
        if (handshake.Protocol < Handshake.OldestProtocol || handshake.ProtocolMin > Handshake.NewestProtocol)
        {
            return !rest.IsDamaged;
        }

        handshake = Read(ref reader) with
        {
            Expected = new(new StoreId(reader.UInt64()), new GroupId(reader.UInt64()), reader.UInt64()),
            SecondProcess = new BootId(reader.UInt64()),
        };
        return handshake.Protocol > Handshake.NewestProtocol ? !reader.IsDamaged : reader.IsComplete;
    }

    private static Handshake ReadHead(ref ByteReader reader) => new()
    {
        Protocol = reader.UInt32(),
        ClusterId = reader.UInt64(),
        Store = new StoreId(reader.UInt64()),
        ProtocolMin = reader.UInt32(),
        Incarnation = default,
        Boot = default,
        RecoveryGeneration = 0,
        RecordedReceiver = default,
    };

    private static StoreContact[] ReadContacts(ref ByteReader reader)
    {
        var count = reader.Byte();
        if (count == 0 || reader.Left < count * ContactBytesMin)
        {
            if (count > 0)
            {
                reader.Fail();
            }

            return [];
        }

        var contacts = new StoreContact[count];
        for (var i = 0; i < count; i++)
        {
            contacts[i] = new StoreContact(
                new StoreId(reader.UInt64()), reader.Incarnation(), ReadAddress(ref reader));
        }

        return contacts;
    }

    private static void WriteAddress(ByteWriter writer, string? address) =>
        writer.Bytes(Encoding.UTF8.GetBytes(address ?? string.Empty));

    private static string? ReadAddress(ref ByteReader reader)
    {
        var bytes = reader.Bytes().Span;
        if (bytes.Length == 0)
        {
            return null;
        }

        var address = Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : string.Empty;
        if (!StoreAddress.TryParse(address, out _))
        {
            reader.Fail();
            return null;
        }

        return address;
    }
}
