namespace Ordo.Transfer.Receiving.Fast;

/// <summary>
/// Describes a source file. An interrupted transfer resumes only if the path, size and modification time are unchanged.
/// The sender separately checks the SHA-256 of the bytes that the receiver already has.
/// </summary>
internal readonly record struct FileIdentity(string Path, long Size, long ModifiedAtUnixMs);
