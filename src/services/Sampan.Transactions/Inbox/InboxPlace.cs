namespace Sampan.Inbox;

/// <summary>Tells the inboxes of one call apart.</summary>
/// <param name="Name">The table of a database, or the key of the call.</param>
/// <param name="Store">The store of that key; null for a SQL database.</param>
internal readonly record struct InboxPlace(string Name, KeyValueStore? Store = null);
