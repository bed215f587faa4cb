using Grpc.Core;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Hosting;
using Ordo.Workers.Core.Lines;
using Ordo.Workers.Grpc.Legacy;

namespace Ordo.Workers.Grpc;

/// <summary>
/// The interactive client of gRPC: a prompt, a line, its answer.
/// It outlives wrong lines and servers that are not there: they are asked again with the next line.
/// </summary>
/// <param name="reportError">Is told, in one line each, what has no answer.</param>
internal sealed class InteractiveGrpcClient(
    HostAndPort server,
    TextReader input,
    TextWriter output,
    Action<string> reportError
) : IDisposable
{
    private const string Prompt = ">";
    private const string ShutdownMessage = "Shutting down";
    private const string SplitDelimiter = " ";

    /// <summary>
    /// How long the answer to a text may take; numbers have no limit, since some servers divide by all of them.
    /// </summary>
    private static readonly TimeSpan UnaryCallTimeout = TimeSpan.FromSeconds(30);

    private readonly GrpcChannel _channel = GrpcChannelFactory.Create(server.ToUri());

    /// <summary>Runs until <c>exit</c>, the end of the input, or the token.</summary>
    /// <returns>
    /// False when the input ended and a line of it has no answer; a user who ends it knows what came.
    /// </returns>
    public async Task<bool> RunAsync(CancellationToken stop)
    {
        var allSucceeded = await RunPromptLoopAsync(stop);
        output.WriteLine(ShutdownMessage);
        output.Flush();
        return allSucceeded;
    }

    public static string FormatError(RpcException failure) =>
        $"{failure.StatusCode}: {failure.Status.DebugException?.GetBaseException().Message ?? failure.Status.Detail}";

    public void Dispose() => _channel.Dispose();

    private async Task<bool> RunPromptLoopAsync(CancellationToken stop)
    {
        var allSucceeded = true;
        try
        {
            while (await ReadLineAsync(stop) is { } line)
            {
                var command = PromptCommandParser.Parse(line);
                if (command is PromptCommand.Exit)
                {
                    return true;
                }

                allSucceeded &= await ExecuteAsync(command, stop);
            }

            return allSucceeded;
        }
        catch (Exception failure)
            when (failure is OperationCanceledException or RpcException && stop.IsCancellationRequested)
        {
            // It ends as it does by `exit`; the prompt stays on a line of its own.
            output.WriteLine();
            return true;
        }
    }

    private async Task<string?> ReadLineAsync(CancellationToken stop)
    {
        output.Write(Prompt);
        output.Flush();

        // The console's reader hears of no token, and waits as long as its user does.
        var readTask = Task.Factory.StartNew(
            input.ReadLine,
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        return await readTask.WaitAsync(stop);
    }

    private async Task<bool> ExecuteAsync(PromptCommand command, CancellationToken stop)
    {
        if (command is PromptCommand.Invalid invalid)
        {
            reportError(LineSanitizer.Sanitize(invalid.ErrorMessage));
            return false;
        }

        try
        {
            await (
                command switch
                {
                    PromptCommand.Empty => Task.CompletedTask,
                    PromptCommand.Reverse reverse => ReverseAsync(reverse.Text, stop),
                    PromptCommand.Split split => SplitAsync(split.Text, stop),
                    PromptCommand.IsPrime isPrime => CheckPrimesAsync(isPrime.Numbers, stop),
                    _ => throw new InvalidOperationException($"No answer to {command}."),
                }
            );
        }
        catch (RpcException failure) when (!stop.IsCancellationRequested)
        {
            reportError(LineSanitizer.Sanitize($"{server}: {FormatError(failure)}"));
            return false;
        }

        return true;
    }

    private async Task ReverseAsync(string text, CancellationToken stop)
    {
        var request = new reverse_input { Text = text };
        var client = new Reverse.ReverseClient(_channel);
        var response = await client.reverseAsync(
            request,
            deadline: DateTime.UtcNow + UnaryCallTimeout,
            cancellationToken: stop
        );
        output.WriteLine($"message: {ProtobufText.Quote(response.Message)}");
        output.WriteLine();
    }

    private async Task SplitAsync(string text, CancellationToken stop)
    {
        var request = new split_input { Text = text, Delim = SplitDelimiter };
        var client = new Split.SplitClient(_channel);
        var response = await client.splitAsync(
            request,
            deadline: DateTime.UtcNow + UnaryCallTimeout,
            cancellationToken: stop
        );
        output.WriteLine($"number: {response.N}");
        foreach (var part in response.Text)
        {
            output.WriteLine($"parts: \"{LineSanitizer.Sanitize(part)}\"");
        }

        output.WriteLine();
    }

    private async Task CheckPrimesAsync(IReadOnlyList<int> numbers, CancellationToken stop)
    {
        using var call = new Isprime.IsprimeClient(_channel).isprime(cancellationToken: stop);
        var sendTask = SendNumbersAsync(call.RequestStream, numbers);
        await foreach (var response in call.ResponseStream.ReadAllAsync(CancellationToken.None))
        {
            output.WriteLine(LineSanitizer.Sanitize(response.Text));
        }

        await sendTask;
    }

    private static async Task SendNumbersAsync(IClientStreamWriter<isprime_input> requests, IReadOnlyList<int> numbers)
    {
        try
        {
            foreach (var number in numbers)
            {
                await requests.WriteAsync(new isprime_input { Num = number });
            }

            await requests.CompleteAsync();
        }
        catch (Exception failure) when (failure is RpcException or InvalidOperationException)
        {
            // The call has ended; whoever reads the answers is told how.
        }
    }
}
