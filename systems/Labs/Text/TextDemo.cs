using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Text.Protocol;
using Ordo.Systems.Shared.Demos;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Text;

/// <summary>Calls the document's three functions, and shows that clients do not affect each other.</summary>
internal sealed class TextDemo(Demo demo)
{
    private readonly HostAndPort _address = new("127.0.0.1", demo.BasePort);

    public static Task RunAsync(Demo demo) => new TextDemo(demo).PlayAsync();

    private async Task PlayAsync()
    {
        demo.BeginStep("Start the server.");
        await demo.Start("server", "server", $"{_address.Port}").ShowLineAsync("listens");

        demo.BeginStep("A client calls each of the three functions.");
        demo.CheckEqual(["message: \"dlrow olleh\""], await EnterAsync("reverse hello world"), "The text is reversed.");
        demo.CheckEqual(
            ["number: 2", "parts: \"hello\"", "parts: \"world\""],
            await EnterAsync("split hello world"),
            "The text has two parts."
        );
        demo.CheckEqual(
            ["2 is prime", "10 is not prime", "5555 is not prime", "14567 is not prime"],
            await EnterAsync("isprime 2 10 5555 14567"),
            "The document's four numbers are answered in order."
        );

        demo.BeginStep("A second client sends one number, and keeps its stream open.");
        using (var channel = GrpcChannelFactory.Create(_address.ToUri()))
        {
            using var call = new Isprime.IsprimeClient(channel).isprime(cancellationToken: demo.Cancellation);
            demo.Check(await QueryAsync(call, 7) == "7 is prime", "The response arrives before the stream ends.");
            demo.CheckEqual(["9 is not prime"], await EnterAsync("isprime 9"), "Two clients are served at once.");
        }

        demo.BeginStep("The second client disconnects without finishing its stream.");
        demo.CheckEqual(["11 is prime"], await EnterAsync("isprime 11"), "The server keeps running.");
    }

    /// <summary>Runs the interactive client with one command, and returns the lines of the response.</summary>
    private async Task<string[]> EnterAsync(string command)
    {
        demo.Print("client 1", $"> {command}");
        using var input = new StringReader($"{command}\nexit");
        await using var output = new StringWriter();
        using var client = new TextClient(_address, input, output, output.WriteLine, DemoRunner.TimeLimit);
        await client.RunAsync(demo.Cancellation);

        var textBetweenPrompts = output.ToString().Split(TextClient.Prompt)[1];
        var lines = textBetweenPrompts.Split(output.NewLine, StringSplitOptions.RemoveEmptyEntries);
        foreach (var line in lines)
        {
            demo.Print("client 1", line);
        }

        return lines;
    }

    private async Task<string> QueryAsync(AsyncDuplexStreamingCall<isprime_input, isprime_output> call, int number)
    {
        await call.RequestStream.WriteAsync(new isprime_input { Num = number }, demo.Cancellation);
        var response = await call.ResponseStream.ReadAllAsync(demo.Cancellation).FirstAsync(demo.Cancellation);
        demo.Print("client 2", response.Text);
        return response.Text;
    }
}
