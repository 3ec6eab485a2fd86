namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>The states of a check, as Consul writes them.</summary>
internal static class CheckStatus
{
    /// <summary>The service works.</summary>
    public const string Passing = "passing";

    /// <summary>The service works, but needs attention.</summary>
    public const string Warning = "warning";

    /// <summary>The service must get no requests.</summary>
    public const string Critical = "critical";

    /// <summary>The output of a check that the service has not reported in time.</summary>
    public const string Expired = "TTL expired";

    /// <summary>What a state must be, for messages.</summary>
    public const string Rule = "passing, warning or critical";

    /// <summary>Whether the text is a state.</summary>
    public static bool Has(string text) => text is Passing or Warning or Critical;
}
