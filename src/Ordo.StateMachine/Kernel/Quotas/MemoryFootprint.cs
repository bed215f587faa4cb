namespace Ordo.StateMachine;

/// <summary>
/// Estimates how much memory the state machine's core records, such as client sessions, use on a 64-bit runtime.
/// </summary>
/// <remarks>
/// Each module has a similar class for its own records. The estimates decide whether a command is rejected, so they
/// must be equal on all members. They depend only on data that snapshots store. Changing an estimate requires a new
/// feature level. <c>QuotaTests</c> compares the estimates with measured memory use.
/// </remarks>
internal static class MemoryFootprint
{
    public static QuotaUsage PerSession => new(1, 256);

    public static QuotaUsage ForStoredResponse(int recordLength) => new(1, 40 + recordLength);
}
