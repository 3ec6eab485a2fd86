using System.Text;

namespace Sampan.Queue.Kafka.Connections;

/// <summary>The requests with which a connection begins: ApiVersions, and the login with SASL PLAIN.</summary>
internal sealed class KafkaSession
{
    /// <summary>The key of ApiVersions.</summary>
    public const short ApiVersionsKey = 18;

    private const short HandshakeKey = 17;
    private const short AuthenticateKey = 36;
    private const string Plain = "PLAIN";
    private const string WrongPassword = "the user does not exist or has another password";

    private readonly IKafkaCaller _caller;
    private readonly KafkaApi[] _apis;
    private bool _hasMechanism;

    /// <summary>Creates it for a connection that also answers these other requests.</summary>
    public KafkaSession(IKafkaCaller caller, IReadOnlyList<KafkaApi> others)
    {
        _caller = caller;
        KafkaApi[] own =
        [
            new(HandshakeKey, 0, 1, short.MaxValue, HandshakeAsync),
            new(ApiVersionsKey, 0, 3, 3, ListVersionsAsync),
            new(AuthenticateKey, 0, 2, 2, AuthenticateAsync),
        ];
        _apis = [.. others.Concat(own).OrderBy(api => api.Key)];
    }

    /// <summary>Whether the next frame is a login without a header, as it follows version 0 of the handshake.</summary>
    public bool ExpectsBareLogin { get; private set; }

    /// <summary>Whether a client may send this request before its login.</summary>
    public static bool NeedsNoUser(short key) => key is HandshakeKey or ApiVersionsKey or AuthenticateKey;

    /// <summary>Returns the request with this key, or null.</summary>
    public KafkaApi? Find(short key) => Array.Find(_apis, api => api.Key == key);

    /// <summary>Writes the response of ApiVersions.</summary>
    public void WriteVersions(KafkaWriter response, short version, KafkaError error)
    {
        response.WriteError(error);
        response.WriteStructs(_apis, api =>
        {
            response.WriteInt16(api.Key);
            response.WriteInt16(api.VersionMin);
            response.WriteInt16(api.VersionMax);
        });
        if (version >= 1)
        {
            response.WriteThrottleTime();
        }
    }

    /// <summary>Checks a message of SASL PLAIN (RFC 4616). Returns why it is refused, or null.</summary>
    public async Task<string?> LogInAsync(ReadOnlyMemory<byte> message, CancellationToken cancellation)
    {
        (ExpectsBareLogin, _hasMechanism) = (false, false);
        if (Encoding.UTF8.GetString(message.Span).Split('\0', 4) is not [var actingAs, var name, var password])
        {
            return "the login is not a message of SASL PLAIN";
        }

        if (actingAs.Length > 0 && !string.Equals(actingAs, name, StringComparison.Ordinal))
        {
            return "a user cannot act as another user";
        }

        await _caller.WaitForUsersAsync(cancellation).ConfigureAwait(false);
        return await _caller.LogInAsync(name, password, cancellation).ConfigureAwait(false) ? null : WrongPassword;
    }

    private Task ListVersionsAsync(KafkaCall call, CancellationToken cancellation)
    {
        if (call.Version >= 3)
        {
            // The name and the version of the client's software.
            _ = (call.Request.ReadString(), call.Request.ReadString());
        }

        WriteVersions(call.Response, call.Version, KafkaError.None);
        return Task.CompletedTask;
    }

    private Task HandshakeAsync(KafkaCall call, CancellationToken cancellation)
    {
        _hasMechanism = call.Request.ReadString() is Plain;
        ExpectsBareLogin = _hasMechanism && call.Version == 0;
        call.Response.WriteError(_hasMechanism ? KafkaError.None : KafkaError.UnsupportedSaslMechanism);
        call.Response.WriteValues([Plain], call.Response.WriteString);
        return Task.CompletedTask;
    }

    private async Task AuthenticateAsync(KafkaCall call, CancellationToken cancellation)
    {
        var message = call.Request.ReadBytes();
        var error = _hasMechanism ? KafkaError.SaslAuthenticationFailed : KafkaError.IllegalSaslState;
        call.CloseReason = _hasMechanism
            ? await LogInAsync(message, cancellation).ConfigureAwait(false)
            : "a login must begin with SaslHandshake";
        call.Response.WriteError(call.CloseReason is null ? KafkaError.None : error);
        call.Response.WriteMessage(call.CloseReason);
        call.Response.WriteBytes(default);
        if (call.Version >= 1)
        {
            // The session does not expire, because each request checks the user again.
            call.Response.WriteInt64(0);
        }
    }
}
