using Sampan.Wire;

namespace Sampan.Answers;

/// <summary>Reads the operations of the service <c>Kv</c>.</summary>
internal static class WireOperations
{
    /// <summary>Whether an operation needs the permission to write its key.</summary>
    public static bool Writes(Operation operation) =>
        !operation.HasCheck && (operation.Update ?? operation.IfPresent)?.HasCheck != true;

    /// <summary>Whether an operation needs the permission to read its key.</summary>
    public static bool Reads(Operation operation) => !Writes(operation) || operation.ReturnPrevious
        || operation.ConditionCase != Operation.ConditionOneofCase.None || operation.IfPresent is not null
        || operation.Update is { ConditionCase: not Update.ConditionOneofCase.None };

    /// <summary>Converts an operation, or throws an <see cref="ArgumentException"/>.</summary>
    public static KeyWrite Decode(Operation operation)
    {
        if (operation.IfPresent is { } update)
        {
            return operation.ConditionCase == Operation.ConditionOneofCase.None
                ? Decode(new Operation(operation) { Update = update }).IfPresent()
                : throw Refuse(operation, "has if_present, so it cannot have if_absent, if_revision or if_value");
        }

        var write = WithExpiry(WithCondition(ChangeOf(operation), operation), operation);
        return operation.ReturnPrevious ? write.ReturnPrevious() : write;
    }

    private static KeyWrite ChangeOf(Operation operation)
    {
        var key = operation.Key.Memory;
        return operation switch
        {
            { HasPut: true } => KeyWrite.Put(key, operation.Put.Memory),
            { Update.HasPut: true } => KeyWrite.Put(key, operation.Update.Put.Memory),
            { HasAppend: true } => KeyWrite.Append(key, operation.Append.Memory),
            { Update.HasAppend: true } => KeyWrite.Append(key, operation.Update.Append.Memory),
            { HasAdd: true } => KeyWrite.Add(key, operation.Add),
            { Update.HasAdd: true } => KeyWrite.Add(key, operation.Update.Add),
            { HasDelete: true } or { Update.HasDelete: true } => KeyWrite.Delete(key),
            { HasCheck: true } or { Update.HasCheck: true } => KeyWrite.Check(key),
            _ => throw new ArgumentException(
                "An operation has no change that this store knows: put, append, add, delete or check.",
                nameof(operation)),
        };
    }

    private static KeyWrite WithCondition(KeyWrite write, Operation operation) => operation switch
    {
        {
            ConditionCase: not Operation.ConditionOneofCase.None,
            Update.ConditionCase: not Update.ConditionOneofCase.None,
        } => throw Refuse(operation, "has two conditions; put one into a check before it"),
        { HasIfAbsent: true } => write.IfAbsent(),
        { HasIfRevision: true } => write.IfRevision(operation.IfRevision),
        { HasIfValue: true } => write.IfValue(operation.IfValue.Memory),
        { Update.HasIfAtLeast: true } => write.IfAtLeast(operation.Update.IfAtLeast),
        { Update.HasIfAtMost: true } => write.IfAtMost(operation.Update.IfAtMost),
        _ => write,
    };

    private static KeyWrite WithExpiry(KeyWrite write, Operation operation)
    {
        return operation switch
        {
            { HasTtlMs: false, Update: null or { ExpiryCase: Update.ExpiryOneofCase.None } } => write,
            { HasCheck: true } or { Update.HasCheck: true } or { Update.HasDelete: true } =>
                throw Refuse(operation, "stores no value, so it cannot have ttl_ms, ttl_if_new_ms or keep_expiry"),
            { HasTtlMs: true, Update.ExpiryCase: not Update.ExpiryOneofCase.None } =>
                throw Refuse(operation, "can have only one of ttl_ms, ttl_if_new_ms and keep_expiry"),
            { HasTtlMs: true } => write.ExpireAfter(LifeOf("ttl_ms", operation.TtlMs)),
            { Update.HasTtlIfNewMs: true } => write.ExpireIfNew(LifeOf("ttl_if_new_ms", operation.Update.TtlIfNewMs)),
            _ => write.KeepExpiry(),
        };

        static TimeSpan LifeOf(string field, long milliseconds) =>
            milliseconds > 0 && milliseconds <= KeyWrite.TimeToLiveMax.TotalMilliseconds
                ? TimeSpan.FromMilliseconds(milliseconds)
                : throw new ArgumentException(
                    $"{field} is {milliseconds}; it must be above 0 and at most 36,500 days.", nameof(milliseconds));
    }

    // The message travels in a trailer, whose size is limited.
    private static ArgumentException Refuse(Operation operation, string mistake) => new(
        $"The operation on \"{new Bytes(operation.Key.Memory[..Math.Min(operation.Key.Length, 200)])}\" {mistake}.",
        nameof(operation));
}
