using System.IO.Pipelines;
using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Replication;

namespace Ordo.Cli.Backups;

/// <summary>Downloads those files of a new backup that a directory lacks.</summary>
internal sealed class IncrementalDownload(BackupDirectory directory, CancellationToken stop)
{
    /// <summary>The bytes that have been received, including those of failed attempts.</summary>
    public long TransferredBytes { get; private set; }

    /// <summary>Tries one member after another, and returns the manifest for the caller to commit.</summary>
    /// <remarks>Members share no files, so the member of the previous backup comes first.</remarks>
    public async Task<BackupManifest> RunAsync(OrdoClient client, ConnectionSettings connection)
    {
        var previous = directory.FindNewest();
        var storedFiles = previous is null ? [] : directory.FindIntactFiles(previous, stop);
        var cluster = await client.GetClusterAsync(stop);
        var sources = ListOtherVoters(cluster, connection)
            .Prepend((Member: cluster.Responder, Connection: null))
            .OrderByDescending(source => source.Member == previous?.Member)
            .ToList();
        for (var index = 0; ; index++)
        {
            var (member, direct) = sources[index];
            directory.DeleteUnusedFiles();
            try
            {
                using var directClient = direct is null ? null : await ClientFactory.ConnectAsync(direct);
                return await DownloadAsync(directClient ?? client, storedFiles);
            }
            catch (Exception failure) when (index < sources.Count - 1 && MayAffectOnlyOneMember(failure))
            {
                StandardError.WriteLine($"warning: Member {member} sent no backup. Trying another. {failure.Message}");
            }
        }
    }

    /// <remarks>A member's own address may be unusable from here, or even lead to another cluster.</remarks>
    private static bool MayAffectOnlyOneMember(Exception failure) =>
        failure
            is OrdoUnavailableException
                or OrdoRejectedException { ErrorCode: not OrdoErrorCode.Forbidden }
                or InvalidDataException
                or CommandException { ExitCode: CommandException.UsageExitCode };

    private static IEnumerable<(int Member, ConnectionSettings? Connection)> ListOtherVoters(
        ClusterInfo cluster,
        ConnectionSettings connection
    )
    {
        var scheme = ClientFactory.UsesTls(connection) ? "https" : "http";
        foreach (var member in cluster.Members.Where(member => member is { Voter: true, Problem: null }))
        {
            if (
                member.Id != cluster.Responder
                && ApiServerAddress.TryParseList($"{scheme}://{member.Address}", out var servers)
            )
            {
                yield return (member.Id, connection with { Servers = servers, ClusterId = cluster.Id });
            }
        }
    }

    private async Task<BackupManifest> DownloadAsync(OrdoClient client, HashSet<string> storedFiles)
    {
        var pipe = new Pipe();
        var receiving = ReceiveAsync(client, storedFiles, pipe.Writer);
        try
        {
            await using var input = pipe.Reader.AsStream();
            var archive = BackupArchive.Open(input);
            directory.AddFiles(archive, storedFiles, stop);
            await input.CopyToAsync(Stream.Null, stop);
            return archive.Manifest;
        }
        finally
        {
            // If the download has failed, its error replaces the one about the truncated archive.
            await receiving;
        }
    }

    private async Task ReceiveAsync(OrdoClient client, HashSet<string> storedFiles, PipeWriter output)
    {
        try
        {
            var request = new Protocol.V1.BackupRequest { OmittedFiles = { storedFiles } };
            await foreach (var chunk in client.StreamInvoker.ReadAsync(member => member.Cluster.Backup(request), stop))
            {
                TransferredBytes += chunk.Data.Length;
                if (await output.WriteAsync(chunk.Data.Memory, stop) is { IsCompleted: true })
                {
                    return; // The reader has failed.
                }
            }
        }
        finally
        {
            await output.CompleteAsync();
        }
    }
}
