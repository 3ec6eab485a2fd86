namespace Sampan.SagaFaults.Tests.Registrations;

/// <summary>A registration for an event. It is the request, the stored row and the input of the saga.</summary>
/// <param name="Id">The ID of the request and of the saga.</param>
/// <param name="Attendee">The attendee, who can register only once.</param>
/// <param name="Trouble">What goes wrong with it.</param>
internal sealed record Registration(string Id, string Attendee, Trouble Trouble);
