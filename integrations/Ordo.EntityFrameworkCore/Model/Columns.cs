namespace Ordo.EntityFrameworkCore;

/// <summary>The names of the properties that store a <see cref="NumberingRecord"/> in a document's row.</summary>
internal static class Columns
{
    public const string State = "NumberState";
    public const string Sequence = "NumberSequence";
    public const string Key = "NumberKey";
    public const string Timestamp = "NumberTimestamp";
    public const string Error = "NumberError";
    public const string Id = "NumberId";
    public const string Tenant = "NumberTenant";

    public static IReadOnlyList<string> All { get; } = [State, Sequence, Key, Timestamp, Error, Id, Tenant];
}
