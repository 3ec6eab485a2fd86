using Sampan.Persistence;

namespace Sampan.Operations.Views;

/// <summary>The user of a request.</summary>
/// <param name="Name">The name with which changes are stored.</param>
/// <param name="MayRead">Whether the user may read all keys with a prefix.</param>
/// <param name="MayWrite">
/// Whether the user may change all keys with a prefix. It only selects the buttons: the member checks each change.
/// </param>
/// <param name="Keys">The key-value store, with the rights of the user.</param>
internal sealed record ViewUser(
    string Name, Func<string, bool> MayRead, Func<string, bool> MayWrite, ISagaStorage Keys);
