using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core.Registry;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Systems.Labs.Chord.Registry;

/// <summary>Decides whether a registry starts with its stored table or an empty one.</summary>
internal static class RegistryTableLoader
{
    /// <summary>Returns the registry's initial table.</summary>
    /// <exception cref="CommandException">The stored table is unreadable or has a different ID length.</exception>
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
            log($"starting a new ring, because no node listed in '{options.DataDirectory}' responded.");
            return RegistryTable.CreateEmpty(options.IdBits);
        }

        return stored.IdBits == options.IdBits
            ? stored
            : throw new CommandException(
                $"'{options.DataDirectory}' holds a ring with {stored.IdBits}-bit IDs. Start the registry with "
                    + $"M = {stored.IdBits} (the ID length in bits), or choose another directory with --data."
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
            throw new CommandException($"the list of nodes in '{directory}' cannot be read: {failure.Message}");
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
            // The remaining probes were canceled because one probe found a live node.
            return true;
        }
    }

    /// <summary>Returns whether an address responds with one of the IDs that the stored table lists for it.</summary>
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

        using var peer = new DocumentProtocolClient(parsed, timeout);
        return await NodeMonitor.ProbeAsync(peer, cancellation) is ProbeOutcome.RespondedWithId identified
            && ids.Contains(identified.Id);
    }
}
