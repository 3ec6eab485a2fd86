namespace Sampan.Etcd.Machine;

/// <summary>Learns when the record of a member or a <see cref="GroupRecord"/> is stored.</summary>
internal interface IRecordObserver
{
    /// <summary>A command has stored a record. Called on the thread that applies commands.</summary>
    void OnRecord();
}
