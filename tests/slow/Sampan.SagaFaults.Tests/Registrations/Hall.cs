namespace Sampan.SagaFaults.Tests.Registrations;

/// <summary>A row that all sagas change. It has no concurrency token, so only the transaction protects it.</summary>
internal sealed class Hall
{
    /// <summary>Its number.</summary>
    public int Id { get; set; }

    /// <summary>How many tickets are taken.</summary>
    public int Taken { get; set; }
}
