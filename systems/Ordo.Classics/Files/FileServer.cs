using Microsoft.AspNetCore.Connections;
using Ordo.Classics.Hosting;
using Ordo.Client;

namespace Ordo.Classics.Files;

/// <summary>What clients speak to (specs/s03 §4 and §5): a connection for each command.</summary>
internal sealed class FileServer(FileReplica files, Action<string> print)
{
    /// <summary>How long a client may say nothing.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>A request has no end mark: it is whole when nothing more follows for this long.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(30);

    /// <summary>A message of a topic holds it with room to spare.</summary>
    private const int MaxRequestBytes = 64 * 1024;

    /// <summary>Serves a client, which sends one command.</summary>
    public async Task ServeAsync(ConnectionContext client)
    {
        print($"CLIENT_LISTENER: GOT CONNECTION FROM {client.RemoteEndPoint}");
        if (await ReadAsync(client) is { } line)
        {
            print($"MAIN_WORKER: CARRYING OUT TASK: {line}");
            await client.SendAsync(Base64Message.Write(await AnswerAsync(line)));
            await client.LeftAsync();
        }
    }

    /// <summary>Reads a whole request; null when none comes, empty for one that is too long or no base64.</summary>
    private static async Task<string?> ReadAsync(ConnectionContext client)
    {
        var input = client.Transport.Input;
        for (string? request = null; ; )
        {
            using var limit = new CancellationTokenSource(request is null ? Patience : Pause);
            try
            {
                var read = await input.ReadAsync(limit.Token);
                request = read.Buffer.Length > MaxRequestBytes ? null : Base64Message.ReadFirst(read.Buffer);
                if (read.IsCompleted || read.Buffer.Length > MaxRequestBytes || Base64Message.HasEnd(read.Buffer))
                {
                    request ??= read.Buffer.IsEmpty ? null : "";
                    input.AdvanceTo(read.Buffer.End);
                    return request;
                }

                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            }
            catch (OperationCanceledException)
            {
                return request;
            }
            catch (Exception failure) when (failure is IOException or ConnectionAbortedException)
            {
                return null; // What has come may be a part.
            }
        }
    }

    private async Task<string> AnswerAsync(string line)
    {
        if (!FileCommand.TryParse(line, out var command))
        {
            return $"    SERVER: ERROR: INVALID COMMAND '{line}'\n";
        }

        try
        {
            return command.IsChange ? await files.ChangeAsync(command) : await files.ReadAsync(command.File);
        }
        catch (OrdoRefusedException refusal)
        {
            return $"    SERVER: ERROR: '{command}' NOT COMMITTED: {refusal.Message}\n"; // The topic is full, for instance.
        }
        catch (Exception failure) when (failure is OrdoNotDoneException or TimeoutException)
        {
            return $"    SERVER: ERROR: NO QUORUM, '{command}' NOT COMMITTED\n";
        }
        catch (OrdoException)
        {
            return $"    SERVER: ERROR: OUTCOME UNKNOWN, '{command}'\n";
        }
    }
}
