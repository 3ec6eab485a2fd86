using Sampan.Io;

namespace Sampan.Queue.Machine.Files;

/// <summary>The open files of all queue regions of a store. Any thread can use it.</summary>
internal sealed class FileCache
{
    private readonly IFileSystem _fileSystem;
    private readonly int _openFilesMax;

    // Guards the two collections and the number of users of each entry. No file is opened or closed under it.
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Folder, string Name), Entry> _entries = [];

    // The entries without users, the least recently used one first.
    private readonly LinkedList<Entry> _idle = [];

    /// <summary>Creates an empty cache.</summary>
    public FileCache(IFileSystem fileSystem, int openFilesMax) =>
        (_fileSystem, _openFilesMax) = (fileSystem, openFilesMax);

    /// <summary>Keeps a file from being closed or deleted until the entry is disposed. Does not use the disk.</summary>
    public Entry Reserve(string folder, string name)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue((folder, name), out var entry))
            {
                _entries[(folder, name)] = entry = new Entry(this, folder, name);
            }
            else if (entry.Users == 0)
            {
                _idle.Remove(entry.Node);
            }

            entry.Users++;
            return entry;
        }
    }

    /// <summary>Closes a file, unless it is reserved.</summary>
    public bool TryClose(string folder, string name)
    {
        Entry? entry;
        lock (_gate)
        {
            if (_entries.TryGetValue((folder, name), out entry) && entry.Users > 0)
            {
                return false;
            }

            Remove(entry);
        }

        entry?.Close();
        return true;
    }

    /// <summary>Closes the files of a folder, or the one with this name, each after its last user.</summary>
    public void CloseAll(string folder, string? name = null)
    {
        List<Entry> entries;
        lock (_gate)
        {
            entries = [.. _entries.Values.Where(entry => entry.Folder.Equals(folder, StringComparison.Ordinal))];
            entries.RemoveAll(entry => name?.Equals(entry.Name, StringComparison.Ordinal) == false);
            entries.ForEach(Remove);
            entries.RemoveAll(entry => entry.Users > 0);
        }

        entries.ForEach(entry => entry.Close());
    }

    private void Remove(Entry? entry)
    {
        if (entry is null)
        {
            return;
        }

        _entries.Remove((entry.Folder, entry.Name));
        entry.IsRemoved = true;
        if (entry.Users == 0)
        {
            _idle.Remove(entry.Node);
        }
    }

    private void Release(Entry entry)
    {
        Entry? closed = null;
        lock (_gate)
        {
            if (--entry.Users > 0)
            {
                return;
            }

            if (entry.IsRemoved)
            {
                closed = entry;
            }
            else
            {
                _idle.AddLast(entry.Node);
                if (_entries.Count > _openFilesMax)
                {
                    closed = _idle.First?.Value;
                    Remove(closed);
                }
            }
        }

        closed?.Close();
    }

    /// <summary>A file that is opened at its first use. Each reservation is disposed once.</summary>
    internal sealed class Entry : IDisposable
    {
        private readonly FileCache _cache;

        // Guards the opening, so that a command and a transfer do not both create the file.
        private readonly Lock _gate = new();
        private IFile? _file;

        /// <summary>Creates an entry without users.</summary>
        public Entry(FileCache cache, string folder, string name) =>
            (_cache, Folder, Name, Node) = (cache, folder, name, new LinkedListNode<Entry>(this));

        /// <summary>The path of the folder.</summary>
        public string Folder { get; }

        /// <summary>The name in the folder.</summary>
        public string Name { get; }

        /// <summary>The node in the cache's list of idle entries.</summary>
        public LinkedListNode<Entry> Node { get; }

        /// <summary>The number of reservations.</summary>
        public int Users { get; set; }

        /// <summary>Whether the cache no longer has the entry.</summary>
        public bool IsRemoved { get; set; }

        /// <summary>Returns the open file, which the cache owns; null if the file does not exist.</summary>
        public IFile? Find()
        {
            lock (_gate)
            {
                if (_file is null && Path.Combine(Folder, Name) is var path && _cache._fileSystem.FileExists(path))
                {
                    _file = _cache._fileSystem.Open(path, FileOpenMode.ReadWrite);
                }

                return _file;
            }
        }

        /// <summary>Returns the open file, which is created if necessary. Existing bytes stay.</summary>
        public IFile Ensure()
        {
            lock (_gate)
            {
                return _file ??= Find() ?? _cache._fileSystem.Open(Path.Combine(Folder, Name), FileOpenMode.CreateNew);
            }
        }

        /// <summary>Closes the file of a removed entry without users.</summary>
        public void Close() => _file?.Dispose();

        /// <summary>Ends one reservation.</summary>
        public void Dispose() => _cache.Release(this);
    }
}
