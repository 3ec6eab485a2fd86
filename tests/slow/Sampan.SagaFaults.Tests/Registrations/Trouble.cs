namespace Sampan.SagaFaults.Tests.Registrations;

/// <summary>What goes wrong with a registration. Each failure follows the code's changes and messages.</summary>
internal enum Trouble
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>The request throws.</summary>
    RequestFails,

    /// <summary>A handler throws at its first delivery.</summary>
    HandlerFailsOnce,

    /// <summary>A handler refuses the step that waits for its signal.</summary>
    Invalid,

    /// <summary>The step behind HTTP refuses the payment.</summary>
    Declined,
}
