namespace Sampan.Etcd.Runtime.Watches;

/// <summary>The numbers of watches, for metrics.</summary>
/// <param name="Streams">The open streams.</param>
/// <param name="Watchers">The watchers of all streams.</param>
/// <param name="SlowWatchers">The watchers that have not got all events yet.</param>
/// <param name="Events">The events that were sent since the start.</param>
internal readonly record struct WatchCounts(int Streams, int Watchers, int SlowWatchers, long Events);
