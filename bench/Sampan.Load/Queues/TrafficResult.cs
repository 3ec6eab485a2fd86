namespace Sampan.Load.Queues;

/// <summary>One measurement of a workload.</summary>
/// <param name="Messages">The messages that were acknowledged and received.</param>
/// <param name="Rate">Those messages per second.</param>
/// <param name="P99">The 99th percentile of the time from sending until the handler, in milliseconds.</param>
/// <param name="CpuPerMegabyte">The CPU time of all servers for a MB of messages, in milliseconds.</param>
/// <param name="WrittenPerByte">The bytes that a server wrote to disk for a byte of messages.</param>
internal sealed record TrafficResult(
    long Messages, double Rate, double P99, double CpuPerMegabyte, double WrittenPerByte);
