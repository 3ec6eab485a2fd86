namespace Sampan.SagaFaults.Tests.Registrations;

/// <summary>What a handler or a step has done. No constraint prevents a second row for the same effect.</summary>
internal sealed class Effect
{
    /// <summary>Its number.</summary>
    public int Id { get; set; }

    /// <summary>The ID of the registration, which is no foreign key.</summary>
    public required string Registration { get; set; }

    /// <summary>What was done.</summary>
    public required string Name { get; set; }
}
