namespace Ordo.Server.Json;

/// <summary>How JSON shows a 64-bit integer.</summary>
internal enum Int64Form
{
    /// <summary>A number if <see cref="ApiJsonWriter.IsSafeInteger"/> is true, and otherwise a string.</summary>
    Safe,

    /// <summary>Always a number, for a client that reads 64-bit integers exactly.</summary>
    AlwaysNumber,

    /// <summary>Always a string, for a client that wants one type for each field.</summary>
    AlwaysString,
}
