using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Uploads;

/// <summary>A batch that lacks parts.</summary>
/// <param name="Head">The batch.</param>
/// <param name="File">Its bytes so far.</param>
/// <param name="LastTimeTicks">The log's time of its last part.</param>
internal readonly record struct OpenUpload(UploadHead Head, PartitionFile File, long LastTimeTicks);
