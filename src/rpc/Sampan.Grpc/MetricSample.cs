namespace Sampan.Grpc;

/// <summary>One value of a metric. A histogram has two counters: its sum and its count.</summary>
internal sealed record MetricSample(
    string Name, string Help, bool IsCounter, double Value, (string Name, string Value)[] Labels);
