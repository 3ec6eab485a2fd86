namespace Sampan.Mvcc;

/// <summary>
/// What a revision did to one key: the new version, which is a tombstone if the key was deleted, and the version that
/// was live before the revision, if any. The bytes belong to the store and never change.
/// </summary>
internal readonly record struct KeyChange(KeyVersion Version, KeyVersion? Previous);
