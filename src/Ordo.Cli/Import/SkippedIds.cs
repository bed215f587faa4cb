using System.Globalization;
using Ordo.Cli.Audit;
using Ordo.Client;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Import;

/// <summary>Finds out from the audit log which IDs of a sequence were skipped, and thus never issued.</summary>
/// <remarks>Without it, a repeated import would report the IDs that the first one has skipped as duplicates.</remarks>
internal sealed class SkippedIds(OrdoClient client)
{
    private readonly Lock _lock = new();
    private Task<ILookup<string, Proto.AuditRecord>>? _wholeLog;

    /// <summary>Returns the lowest ID that the sequence may have issued, or will issue.</summary>
    public async Task<long> FindFirstUnskippedIdAsync(SequenceInfo sequence)
    {
        var first = sequence.Start;
        foreach (var record in await GetRecordsAsync(sequence.Name))
        {
            if (record.Action is "sequence.create" or "sequence.delete" or "sequence.purge")
            {
                first = sequence.Start; // The earlier records belong to another sequence of this name.
            }
            else if (record.Action == "sequence.advance" && record.Details.GetValueOrDefault("from") == $"{first}")
            {
                first += long.Parse(record.Details["skipped"], CultureInfo.InvariantCulture) * sequence.Step;
            }
        }

        return first;
    }

    private static async Task<ILookup<string, Proto.AuditRecord>> ReadAsync(OrdoClient client, string? name)
    {
        var filter = new Proto.ListAuditRecordsRequest { ActionPrefix = "sequence." };
        if (name is not null)
        {
            filter.Name = name;
        }

        return await AuditCommand
            .ListRecordsAsync(client, filter)
            .ToLookupAsync(record => record.Name, StringComparer.Ordinal);
    }

    /// <summary>Each request for one name scans the whole log, which would be slow for thousands of names.</summary>
    private Task<ILookup<string, Proto.AuditRecord>> ReadWholeLogOnceAsync()
    {
        lock (_lock)
        {
            return _wholeLog ??= ReadAsync(client, name: null);
        }
    }

    private async Task<IEnumerable<Proto.AuditRecord>> GetRecordsAsync(string name)
    {
        try
        {
            return (await ReadWholeLogOnceAsync())[name];
        }
        catch (OrdoRejectedException denial) when (denial.ErrorCode == OrdoErrorCode.Forbidden)
        {
            return (await ReadAsync(client, name))[name];
        }
    }
}
