using System.Collections.Concurrent;
using System.CommandLine;
using System.Text.Json.Nodes;
using Ordo.Cli.Audit;
using Ordo.Cli.Backups;
using Ordo.Cli.Commands;
using Ordo.Cli.Files;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Resume;

/// <summary><c>ordo seq export-voids</c>: saves what a resume needs from a cluster that still runs.</summary>
internal static class SeqExportVoidsCommand
{
    public static CliCommand Create()
    {
        var file = new Argument<string>("file") { Description = "The JSON file to write.", HelpName = "FILE" };
        var command = new CliCommand(
            "export-voids",
            "Saves the voids and last numbers of the sequences that you may read. After a restore, pass the file to "
                + "'ordo seq resume --voids'.",
            "ordo seq export-voids voids.json"
        )
        {
            file,
        };
        command.SetAction(async parsed =>
        {
            var path = parsed.GetRequiredValue(file);
            using var client = await parsed.ConnectAsync();
            if (File.Exists(path) && (await client.GetClusterAsync()).NewNamesSuspended)
            {
                throw new CommandException(
                    $"This cluster has not resumed since its restore, and may still need '{path}'. Choose another name."
                );
            }

            var sequences = await ReadAsync(client);
            sequences.AddRange(await ReadDiscardedAsync(client, sequences));
            var sequenceCount = sequences.DistinctBy(sequence => sequence.Name).Count();
            Write(path, new VoidExport(sequences, ids: []));
            var voidCount = sequences.Sum(sequence => sequence.Voids!.Count);
            if (parsed.WantsJson)
            {
                JsonOutput.Print(new JsonObject { ["sequenceCount"] = sequenceCount, ["voidCount"] = voidCount });
            }
            else
            {
                Console.Out.WriteLine($"Wrote {path}. Sequences: {sequenceCount:N0}. Voids: {voidCount:N0}.");
            }
        });
        return command;
    }

    private static async Task<List<ExportedSequence>> ReadAsync(OrdoClient client)
    {
        var listed = await client.ListSequencesAsync().ToListAsync();
        var sequences = new ConcurrentBag<ExportedSequence>();
        await ResumeRun.ForEachAsync(
            listed,
            async item => sequences.Add(await ReadAsync(client, item)),
            CancellationToken.None
        );
        return [.. sequences.OrderBy(sequence => sequence.Name, StringComparer.Ordinal)];
    }

    private static async Task<ExportedSequence> ReadAsync(OrdoClient client, SequenceInfo listed)
    {
        if (listed.Format is null)
        {
            return ExportedSequence.From(listed, counters: [], voids: []);
        }

        // The counters are read last, so that they have reached every void.
        var sequence = client.GetSequence(listed.Name);
        var voids = await sequence.ListEntriesAsync(new RegisterFilter { Voided = true }).ToListAsync();
        var details = await sequence.GetAsync() ?? listed;
        var counters = await RegisterCounters.ListAsync(client, details, CancellationToken.None);
        return ExportedSequence.From(details, counters, voids);
    }

    private static async Task<List<ExportedSequence>> ReadDiscardedAsync(OrdoClient client, List<ExportedSequence> live)
    {
        try
        {
            var records = await AuditCommand
                .ListRecordsAsync(client, new Proto.ListAuditRecordsRequest())
                .Select(ToStoredRecord)
                .Where(DiscardedNumbers.IsNeeded)
                .ToListAsync();
            return [.. DiscardedNumbers.Find(records, live, isInBackup: _ => false)];
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.Forbidden)
        {
            StandardError.WriteLine(
                "The file lacks deleted sequences and trimmed voids, because you may not read the whole audit log."
            );
            return [];
        }
    }

    private static AuditRecord ToStoredRecord(Proto.AuditRecord record) =>
        new(record.Action, record.Name, [.. record.Details.Select(detail => (detail.Key, detail.Value))])
        {
            TimeMs = record.Time.ToDateTimeOffset().ToUnixTimeMilliseconds(),
        };

    private static void Write(string path, VoidExport export)
    {
        try
        {
            using var file = new PendingFile(path, isSecret: true);
            file.Stream.Write(export.ToJson());
            file.Commit();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"'{path}' cannot be written: {failure.Message}");
        }
    }
}
