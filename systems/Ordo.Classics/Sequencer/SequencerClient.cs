using Ordo.Classics.Hosting;
using Ordo.CommandLine;

namespace Ordo.Classics.Sequencer;

/// <summary>The interactive client (specs/s01 §6): one connection for each id.</summary>
internal static class SequencerClient
{
    /// <summary>Reads commands until <c>quit</c> or the end of the input.</summary>
    /// <exception cref="CommandException">The sequencer cannot be reached, or leaves without an answer.</exception>
    public static async Task RunAsync(HostAndPort sequencer, TextReader input, TextWriter output)
    {
        while (true)
        {
            output.Write("Type 'get' to trigger get_id() or 'quit' to exit: ");
            output.Flush();
            switch (await input.ReadLineAsync())
            {
                case null or "quit":
                    return;
                case "get":
                    output.WriteLine($"Received id: {await AskAsync(sequencer)}");
                    break;
            }
        }
    }

    private static async Task<string> AskAsync(HostAndPort sequencer) =>
        await Connections.AskAsync(
            sequencer,
            "get",
            $"no sequencer answers at {sequencer}: start one with 'ordo {SystemVerb.Name} sequencer'."
        ) switch
        {
            "" => throw new CommandException($"{sequencer} has no id now: its own lines say why."),
            var id when id.All(char.IsAsciiDigit) => id,
            _ => throw new CommandException($"{sequencer} is no sequencer."),
        };
}
