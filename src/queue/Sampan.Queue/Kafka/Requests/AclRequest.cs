namespace Sampan.Queue.Kafka.Requests;

/// <summary>Answers DescribeAcls like a Kafka without ACLs, which MirrorMaker and administration tools know.</summary>
internal static class AclRequest
{
    /// <summary>Returns the same error for every filter.</summary>
    public static Task AnswerAsync(KafkaCall call, CancellationToken cancellation)
    {
        call.Response.WriteThrottleTime();
        call.Response.WriteError(KafkaError.SecurityDisabled);
        call.Response.WriteMessage("Sampan has no ACLs: the roles of its users provide the permissions");
        call.Response.WriteLength(0);
        return Task.CompletedTask;
    }
}
