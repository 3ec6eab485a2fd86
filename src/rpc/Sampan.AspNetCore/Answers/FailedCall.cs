using System.Globalization;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Answers;

/// <summary>
/// How a gRPC call ends after the failure of a group. The trailers are described in <c>groups.proto</c>.
/// </summary>
internal sealed class FailedCall
{
    // Clients refuse a response whose headers are much longer.
    private const int MessageLengthMax = 4000;

    // The numbers of gRPC.
    private const int Unknown = 2;
    private const int InvalidArgument = 3;
    private const int DeadlineExceeded = 4;
    private const int NotFound = 5;
    private const int ResourceExhausted = 8;
    private const int FailedPrecondition = 9;
    private const int Internal = 13;
    private const int Unavailable = 14;

    /// <summary>Describes a failure.</summary>
    public FailedCall(RaftException failure)
    {
        Status = StatusOf(failure);
        Message = failure.Message.Length > MessageLengthMax ? failure.Message[..MessageLengthMax] : failure.Message;
        Trailers =
        [
            new("sampan-code", ((byte)failure.Code).ToString(CultureInfo.InvariantCulture)),
            new("sampan-outcome", ((byte)failure.Outcome).ToString(CultureInfo.InvariantCulture)),
            new("sampan-final", failure.IsFinal ? "1" : "0"),
        ];
    }

    /// <summary>The status code of gRPC.</summary>
    public int Status { get; }

    /// <summary>The message of the status.</summary>
    public string Message { get; }

    /// <summary>The details for clients.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Trailers { get; }

    // gRPC clients may be configured to repeat calls after some of these codes, and then do not see the outcome.
    private static int StatusOf(RaftException failure) =>
        failure.Outcome == RequestOutcome.Unknown ? Unknown : failure.Code switch
        {
            RaftErrorCode.Busy or RaftErrorCode.NoSpace => ResourceExhausted,
            RaftErrorCode.TimedOut => DeadlineExceeded,
            RaftErrorCode.UnknownGroup => NotFound,
            RaftErrorCode.TooLarge or RaftErrorCode.InvalidRequest or RaftErrorCode.InvalidChange => InvalidArgument,
            RaftErrorCode.ReadFailed or RaftErrorCode.Poisoned => Internal,
            RaftErrorCode.BadTarget or RaftErrorCode.NotLeader or RaftErrorCode.ChangeInProgress
                or RaftErrorCode.LearnerNotReady or RaftErrorCode.UnknownCommand => FailedPrecondition,
            _ => Unavailable,
        };
}
