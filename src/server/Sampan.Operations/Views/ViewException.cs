using Grpc.Core;

namespace Sampan.Operations.Views;

/// <summary>The request of a view cannot be answered. The message is for the user.</summary>
internal sealed class ViewException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The number of the gRPC status; by default, that of an invalid argument.</summary>
    public int Status { get; init; } = (int)StatusCode.InvalidArgument;

    /// <summary>Creates the refusal of an action whose subject has changed since its user saw it.</summary>
    public static ViewException Conflict(string message, Exception? cause = null) =>
        new(message, cause) { Status = (int)StatusCode.Aborted };
}
