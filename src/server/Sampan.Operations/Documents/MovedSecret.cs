namespace Sampan.Operations.Documents;

/// <summary>A secret that a text has under another name than the one for which it is encrypted.</summary>
/// <param name="Name">Its name in the text.</param>
/// <param name="From">The name for which it is encrypted.</param>
/// <param name="Item">Some ordinary values beside it in the text, by which a person recognizes its item.</param>
internal sealed record MovedSecret(string Name, string From, string Item);
