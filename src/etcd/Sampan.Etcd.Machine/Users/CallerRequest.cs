namespace Sampan.Etcd.Machine.Users;

/// <summary>A command or a query, and who sent it.</summary>
internal readonly record struct CallerRequest(Caller Caller, ReadOnlyMemory<byte> Request);
