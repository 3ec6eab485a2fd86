namespace Sampan.Grpc.Responses;

/// <summary>The wait of a lease for its bytes. The result says whether it got them.</summary>
internal sealed class ResponseWait(ResponseWant want, LinkedListNode<ResponseLease> place, long beginTick)
    : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    /// <summary>The reservation.</summary>
    public ResponseWant Want => want;

    /// <summary>The lease in the queue of its connection.</summary>
    public LinkedListNode<ResponseLease> Place => place;

    /// <summary>The budget's tick at which the wait began.</summary>
    public long BeginTick => beginTick;
}
