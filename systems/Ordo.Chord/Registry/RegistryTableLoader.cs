using Ordo.Chord.Core.Registry;
using Ordo.Chord.Legacy;
using Ordo.CommandLine;

namespace Ordo.Chord.Registry;

/// <summary>With which table a registry begins: the one on disk, or none.</summary>
internal static class RegistryTableLoader
{
    /// <summary>The table to begin with.</summary>
    /// <exception cref="CommandException">The table on disk is damaged, or of a ring of another size.</exception>
    public static async Task<RegistryTable> LoadOrCreateAsync(
        RegistryTableFile file,
        RegistryOptions options,
        Action<string> log
    )
    {
        var stored = Load(file, options.DataDirectory);
        if (stored is null || stored.Nodes.Count == 0)
        {
            return stored is { } empty && empty.IdBits == options.IdBits && !options.ResetIfAllNodesDead
                ? empty
                : RegistryTable.CreateEmpty(options.IdBits);
        }

        if (options.ResetIfAllNodesDead && !await IsAnyNodeAliveAsync(stored, options.FailureDetectorOptions))
        {
            log($"no node of the ring in '{options.DataDirectory}' answers: a new ring begins.");
            return RegistryTable.CreateEmpty(options.IdBits);
        }

        return stored.IdBits == options.IdBits
            ? stored
            : throw new CommandException(
                $"'{options.DataDirectory}' holds a ring of m = {stored.IdBits}: start the registry with {stored.IdBits}, or give another directory with --data."
            );
    }

    private static RegistryTable? Load(RegistryTableFile file, string directory)
    {
        try
        {
            return file.Load();
        }
        catch (IOException failure)
        {
            throw new CommandException($"the table in '{directory}' cannot be read: {failure.Message}");
        }
    }

    private static async Task<bool> IsAnyNodeAliveAsync(RegistryTable table, FailureDetectorOptions options)
    {
        using var aliveSignal = new CancellationTokenSource();
        var addresses = table.Nodes.ToLookup(node => node.Address, node => node.Id, StringComparer.Ordinal);
        try
        {
            await Parallel.ForEachAsync(
                addresses,
                new ParallelOptions
                {
                    MaxDegreeOfParallelism = options.MaxConcurrentProbes,
                    CancellationToken = aliveSignal.Token,
                },
                async (ids, token) =>
                {
                    if (await IsNodeAliveAsync(ids, options.ResponseTimeout, token))
                    {
                        await aliveSignal.CancelAsync();
                    }
                }
            );
            return false;
        }
        catch (OperationCanceledException)
        {
            return true; // One is enough.
        }
    }

    /// <summary>Whether a node of the old ring lives at an address, and not somebody else by now.</summary>
    private static async Task<bool> IsNodeAliveAsync(
        IGrouping<string, int> ids,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        if (!HostAndPort.TryParse(ids.Key, out var parsed))
        {
            return false;
        }

        using var peer = new LegacyProtocolClient(parsed, timeout);
        return await NodeMonitor.ProbeAsync(peer, cancellation) is ProbeOutcome.RespondedWithId identified
            && ids.Contains(identified.Id);
    }
}
