namespace Ordo.Transfer.Receiving.Fast;

/// <summary>
/// Identifies the partial file from which a transfer can resume. A digest verifies the content separately.
/// </summary>
internal readonly record struct FileIdentity(string Path, long Size, long ModifiedAtUnixMs);
