using Sampan.Etcd.Machine.Users;

namespace Sampan.Etcd.Machine.Snapshots;

/// <summary>
/// The files of a snapshot. The file <c>etcd</c>, little-endian: magic (7), version (1), revision (8), compact revision
/// (8), number of members (4), then of each its length (4) and message; then pairs, each a kind (1: live, 2: history),
/// key length (4), value length (4), key and value; at last an end (1: 255) and the number of pairs (8). The snapshot's
/// manifest holds the length and CRC of each file. The file <c>leases</c> exists only if there are leases: magic (7),
/// version (1), number of leases (8); then of each, by ascending ID, its ID (8), time to live in seconds (8) and the
/// log index of its last renewal (8). The file <c>auth</c> exists only if users or roles were changed:
/// <see cref="AuthSnapshot"/> has its format. The file <c>optional-alarms</c> exists only if requests have
/// activated alarms: an <c>AlarmResponse</c> with them.
/// </summary>
/// <remarks>
/// <para>
/// A later version stores additional state in a separate file, and only if there is such state. So members with older
/// versions can install the snapshots of a cluster that does not use it yet. A reader that does not know a file refuses
/// the snapshot, unless the file name starts with <see cref="OptionalPrefix"/>. In that case it skips the file, and the
/// state in it is missing on that member.
/// </para>
/// <para>The version of the file <c>etcd</c> changes only if the meaning of its bytes changes.</para>
/// </remarks>
internal static class EtcdSnapshotFormat
{
    /// <summary>The name of the file that every snapshot has.</summary>
    public const string FileName = "etcd";

    /// <summary>The prefix of files that a reader may skip.</summary>
    public const string OptionalPrefix = "optional-";

    /// <summary>The version that is written, and the only one that is read.</summary>
    public const byte Version = 1;

    /// <summary>"SMPETCD", and the version in the last byte.</summary>
    public const ulong Magic = ((ulong)Version << VersionShift) | 0x44_43_54_45_50_4D_53;

    /// <summary>The position of the version in the magic number, in bits.</summary>
    public const int VersionShift = 56;

    /// <summary>The size of the magic number, the revisions and the number of members.</summary>
    public const int HeaderBytes = 28;

    /// <summary>The size of a pair's header.</summary>
    public const int PairHeaderBytes = 9;

    /// <summary>A pair of the current tree.</summary>
    public const byte Live = 1;

    /// <summary>A pair of the history tree.</summary>
    public const byte History = 2;

    /// <summary>The end of the pairs.</summary>
    public const byte End = 255;

    /// <summary>The name of the file with the leases.</summary>
    public const string LeasesName = "leases";

    /// <summary>"SMPLEAS", and the version 1 in the last byte.</summary>
    public const ulong LeasesMagic = (1UL << VersionShift) | 0x53_41_45_4C_50_4D_53;

    /// <summary>The size of the magic number and the number of leases.</summary>
    public const int LeasesHeaderBytes = 16;

    /// <summary>The name of the file with users and roles.</summary>
    public const string UsersName = "auth";

    /// <summary>"SMPAUTH", and the version 1 in the last byte.</summary>
    public const ulong UsersMagic = (1UL << VersionShift) | 0x48_54_55_41_50_4D_53;

    /// <summary>The name of the file with activated alarms.</summary>
    public const string AlarmsName = OptionalPrefix + "alarms";

    /// <summary>The name of the file for <see cref="EtcdState.IsRestored"/>. It has only its version, 1.</summary>
    public const string RestoredName = "restored";

    /// <summary>The size of a lease.</summary>
    public const int LeaseBytes = 24;
}
