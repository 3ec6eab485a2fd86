using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Protocol.Etcd;

namespace Sampan.Cli.Members;

/// <summary>The calls of <c>sampan member</c> to one endpoint, and the members that it listed at the start.</summary>
internal sealed class MemberCalls
{
    private readonly GrpcChannel _channel;
    private readonly Func<CallOptions> _options;

    /// <summary>Creates calls with these options.</summary>
    public MemberCalls(GrpcChannel channel, Func<CallOptions> options)
    {
        _channel = channel;
        _options = options;
    }

    /// <summary>The members that <see cref="ReadAsync"/> found.</summary>
    public IReadOnlyList<Member> Members { get; private set; } = [];

    /// <summary>The ID of the member that answers the calls.</summary>
    public ulong Answering { get; private set; }

    /// <summary>Reads the members.</summary>
    public async Task ReadAsync()
    {
        var list = await CallAsync<MemberListRequest, MemberListResponse>(new MemberListRequest());
        (Members, Answering) = ([.. list.Members], list.Header?.MemberId ?? 0);
    }

    /// <summary>Calls the method that takes this request.</summary>
    public Task<TResponse> CallAsync<TRequest, TResponse>(TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        _channel.CallAsync<TRequest, TResponse>(request, _options());

    /// <summary>Finds the member with this name or hexadecimal ID; null if there is none, or more than one.</summary>
    public Member? Find(string text)
    {
        var named = Members.Where(member => string.Equals(member.Name, text, StringComparison.Ordinal)).ToArray();
        return named is [var only] ? only
            : ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
                ? Members.FirstOrDefault(member => member.ID == id)
                : null;
    }
}
