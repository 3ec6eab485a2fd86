using System.Text;
using Sampan.Base;

namespace Sampan.Queue.Catalog.Commands;

/// <summary>
/// Returns a new producer ID, which is higher than all earlier ones. Its upper bits are at least the log's time in
/// milliseconds, so a catalog that was restored from a backup does not repeat an ID. Its lower bits stand for the user,
/// so a member can refuse the ID of another user without a table of all producers.
/// </summary>
/// <param name="Owner">The result of <see cref="OwnerOf"/>.</param>
internal sealed record NextProducerId(int Owner = 0) : ICommand<CatalogState, long>
{
    private const int OwnerBits = 20;
    private const int OwnerMask = (1 << OwnerBits) - 1;

    /// <summary>Returns the lower bits of the IDs of this user.</summary>
    public static int OwnerOf(string user) => (int)(Crc32C.Of(Encoding.UTF8.GetBytes(user)) & OwnerMask);

    /// <summary>Whether this user can have got this ID.</summary>
    public static bool BelongsTo(long id, string user) => (id & OwnerMask) == OwnerOf(user);

    /// <summary>Returns the lowest ID that a producer can get at this time.</summary>
    public static long LowestAt(DateTimeOffset time) => time.ToUnixTimeMilliseconds() << OwnerBits;

    /// <summary>Returns the time in an ID, in Unix milliseconds.</summary>
    public static long TimeMsOf(long id) => id >> OwnerBits;

    /// <inheritdoc/>
    public long Apply(CatalogState state, CommandContext context) => state.LastProducerId =
        Math.Max((state.LastProducerId | OwnerMask) + 1, LowestAt(context.Time)) + (Owner & OwnerMask);
}
