namespace Sampan.Transport.Tls;

/// <summary>Compares the certificate of a store that has connected with its hosts.</summary>
internal static class HostRules
{
    /// <summary>The decision.</summary>
    /// <param name="fitsKnown">
    /// Whether it is valid for a host that the settings or the groups have for the store; null if they have none.
    /// </param>
    /// <param name="fitsNamed">Whether it is valid for the host in the store's hello; null if that has none.</param>
    public static HostFit For(bool? fitsKnown, bool? fitsNamed) => (fitsKnown, fitsNamed) switch
    {
        (true, _) => HostFit.Fits,
        (_, false) => HostFit.Wrong,
        (false, _) => HostFit.Foreign,

        // The rules for unknown stores decide.
        (null, _) => HostFit.Fits,
    };
}
