using Sampan.Claims;

namespace Sampan.Server.Users;

/// <summary>A name that an application has claimed, for one of the roles that may write this claim.</summary>
/// <param name="Role">The name of the role.</param>
/// <param name="Root">The root of the application.</param>
/// <param name="Claimant">The service or user in the key of the claim.</param>
/// <param name="Name">The name.</param>
internal sealed record Claim(string Role, string Root, string Claimant, DeclaredName Name);
