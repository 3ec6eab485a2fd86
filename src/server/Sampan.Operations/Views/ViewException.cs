namespace Sampan.Operations.Views;

/// <summary>The request of a view cannot be answered. The message is for the user.</summary>
internal sealed class ViewException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The number of the gRPC status; by default, that of an invalid argument.</summary>
    public int Status { get; init; } = (int)Grpc.Core.StatusCode.InvalidArgument;
}
