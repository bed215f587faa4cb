using System.Buffers;
using System.Globalization;
using System.Text;
using Ordo.Classics.Hosting;
using Ordo.CommandLine;

namespace Ordo.Classics.Files;

/// <summary>The interactive client (specs/s03 §3): one connection for each command.</summary>
internal static class FilesClient
{
    /// <summary>Reads commands until <c>exit</c> or the end of the input.</summary>
    /// <exception cref="CommandException">The server cannot be reached, or leaves without an answer.</exception>
    public static async Task RunAsync(HostAndPort server, TextReader input, TextWriter output)
    {
        output.WriteLine($"Connecting to: host={server.Host} and port={server.Port}");
        while (true)
        {
            output.Write("Input: ");
            output.Flush();
            if (await input.ReadLineAsync() is not { } line)
            {
                return;
            }

            output.WriteLine($"CLIENT: Read '{line}' from command line");
            switch (line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            {
                case []:
                    break;
                case ["exit"]:
                    output.WriteLine("CLIENT: EXITING");
                    return;
                case ["sleep", var time]
                    when double.TryParse(
                        time,
                        NumberStyles.AllowDecimalPoint,
                        CultureInfo.InvariantCulture,
                        out var seconds
                    )
                        && seconds < int.MaxValue / 1000:
                    output.WriteLine(
                        string.Create(CultureInfo.InvariantCulture, $"CLIENT: SLEEPING FOR {seconds:F1} seconds")
                    );
                    await Task.Delay(TimeSpan.FromSeconds(seconds));
                    break;
                case var _ when FileCommand.TryParse(line, out _):
                    output.WriteLine("CLIENT: SERVER RESPONSE:");
                    output.WriteLine(await AskAsync(server, line));
                    break;
                default:
                    output.WriteLine($"CLIENT: ERROR: INVALID COMMAND '{line}'");
                    break;
            }
        }
    }

    private static async Task<string> AskAsync(HostAndPort server, string line)
    {
        var answer = await Connections.AskAsync(
            server,
            Base64Message.Write(line),
            $"no server answers at {server}: start some with 'ordo {SystemVerb.Name} files'."
        );
        return Base64Message.ReadFirst(new ReadOnlySequence<byte>(Encoding.ASCII.GetBytes(answer)))
            ?? throw new CommandException($"{server} is no server of files.");
    }
}
