using Sampan.Transactional;

namespace Sampan.Outbox;

/// <summary>A row of the outbox.</summary>
/// <param name="Id">The primary key.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Characters">The length of the stored message.</param>
/// <param name="Message">Null if this version cannot read it.</param>
internal sealed record SqlOutboxRow(long Id, string Topic, int Characters, OutboxEntry? Message);
