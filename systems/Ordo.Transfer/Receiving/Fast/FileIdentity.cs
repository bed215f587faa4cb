namespace Ordo.Transfer.Receiving.Fast;

/// <summary>
/// Tells one file of a sender from others, to find the part of it that is there; the digest proves it in the end.
/// </summary>
/// <param name="ModifiedAtUnixMs">When it was changed last, in milliseconds since 1970.</param>
internal readonly record struct FileIdentity(string Path, long Size, long ModifiedAtUnixMs);
