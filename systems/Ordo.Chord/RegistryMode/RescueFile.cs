using System.Text;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;
using Ordo.CommandLine;

namespace Ordo.Chord.RegistryMode;

/// <summary>Keeps the entries that a non-Ordo node owns but may not have stored. This class is thread-safe.</summary>
/// <remarks>
/// Such a node can hold only one value per ID, so the ring has no place for a second key with the same ID. The node
/// also never returns a value, so a refused key cannot be told from a key that the node already has. Finally, it
/// does not acknowledge the entries that it fetches when it joins.
/// </remarks>
internal sealed class RescueFile(string path, IdSpace space, Action<string> warn)
{
    private readonly Lock _lock = new();
    private bool _hasWarned;

    /// <summary>Appends one line of JSON for each entry. If that fails, the lines are printed as warnings.</summary>
    public void Append(IEnumerable<StoreEntry> entries)
    {
        var lines = entries
            .Select(entry =>
                JsonText.Serialize(new Line(space.ToLegacyId(entry.Name.KeyId), entry.Name.Key, entry.Text!))
            )
            .ToList();
        if (lines.Count == 0)
        {
            return;
        }

        lock (_lock)
        {
            try
            {
                WriteAndFlush(lines);
                WarnOnce();
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                warn(
                    $"could not write to {path} ({failure.Message}). A non-Ordo node may not have stored the "
                        + "following keys. Save them again once an Ordo node owns their IDs."
                );
                lines.ForEach(warn);
            }
        }
    }

    private void WriteAndFlush(List<string> lines)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        using var file = new FileStream(path, FileMode.Append, FileAccess.Write);
        foreach (var line in lines)
        {
            file.Write(Encoding.UTF8.GetBytes(line + '\n'));
        }

        file.Flush(flushToDisk: true);
    }

    private void WarnOnce()
    {
        if (!_hasWarned)
        {
            _hasWarned = true;
            warn(
                $"a non-Ordo node may not have stored some keys, so they were written to {path}. Save the missing "
                    + "ones again once an Ordo node owns their IDs."
            );
        }
    }

    private sealed record Line(int Id, string? Key, string Text);
}
