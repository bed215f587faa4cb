using System.Text;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;
using Ordo.CommandLine;

namespace Ordo.Chord.RegistryMode;

/// <summary>Why a non-Ordo node may lack an entry that it owns.</summary>
internal enum RescueReason
{
    /// <summary>The node fetched the entry when it joined. It does not acknowledge such entries.</summary>
    Unacknowledged,

    /// <summary>
    /// The node did not accept the entry. It holds only one value per ID. It also never returns a value, so there is no
    /// way to check whether it already has this one.
    /// </summary>
    Unaccepted,
}

/// <summary>Keeps the entries that a non-Ordo node owns but may not have stored. This class is thread-safe.</summary>
/// <remarks>
/// The file has no size limit, because a line can be the only copy of a value.
/// </remarks>
internal sealed class RescueFile(string path, IdSpace space, Action<string> warn)
{
    private readonly Lock _lock = new();
    private readonly HashSet<RescueReason> _reportedReasons = [];

    /// <summary>Appends one line of JSON for each entry. If that fails, the lines are printed as warnings.</summary>
    public void Append(IEnumerable<StoreEntry> entries, RescueReason reason)
    {
        var reasonName = reason.ToString().ToLowerInvariant();
        var lines = entries
            .Select(entry =>
                JsonText.Serialize(
                    new Line(space.ToLegacyId(entry.Name.KeyId), entry.Name.Key, entry.Text!, reasonName)
                )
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
                if (_reportedReasons.Add(reason))
                {
                    warn(
                        $"a non-Ordo node may not have stored some keys, so they were written to {path} as "
                            + $"'{reasonName}'. Save the missing ones again once an Ordo node owns their IDs."
                    );
                }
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

    private sealed record Line(int Id, string? Key, string Text, string Reason);
}
