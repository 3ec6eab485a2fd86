using System.Security.Cryptography;
using System.Text;

namespace Sampan.Orders;

/// <summary>Identifies a <see cref="WaitRow"/> by what the sender of a signal knows.</summary>
/// <param name="Name">The name of the saga.</param>
/// <param name="Id">The caller's ID.</param>
/// <param name="Tenant">The name of the tenant within which the ID is unique; null if there is none.</param>
/// <param name="Step">The wait.</param>
internal sealed record WaitPlace(string Name, string Id, string? Tenant, string Step)
{
    /// <summary>Returns a short text for the ID in an environment.</summary>
    public string HashIn(string root) => Convert.ToHexStringLower(SHA256.HashData(
        Encoding.UTF8.GetBytes($"{Uri.EscapeDataString(root)}/{Id}/{Tenant}")).AsSpan(0, 16));
}
