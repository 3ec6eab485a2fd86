namespace Sampan.Server.Tests.Stores;

/// <summary>Memory whose size a test sets. It counts the collections.</summary>
internal sealed class FakeMemory : IProcessMemory
{
    public long AllocatedBytes { get; set; }

    public long KeptBytes { get; set; }

    public long SurvivedBytes { get; set; }

    public TimeSpan TotalPauses { get; set; }

    public long TotalAllocatedBytes { get; set; }

    public int Collections { get; private set; }

    public int Compactions { get; private set; }

    public int Trims { get; private set; }

    public void TrimNative() => Trims++;

    public void Collect() => Collections++;

    public void Compact() => Compactions++;
}
