using Sampan.Model;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Backups;

/// <summary>A storage that can keep the keys of a region as they were for a backup, beyond a restart.</summary>
internal interface IMarkedStorage
{
    /// <summary>
    /// Reports that a region resumes its writes after an intact hold. All its changes are written, and it has keys but
    /// no open move. After a crash, the call can be repeated.
    /// </summary>
    void Mark(GroupId region, ulong backup, long timeTicks, RegionReport report, IEnumerable<TransactionRow> rows);
}
