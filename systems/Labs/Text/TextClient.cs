using Grpc.Core;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Labs.Text.Core;
using Ordo.Systems.Labs.Text.Protocol;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Text;

/// <summary>
/// Reads commands at a prompt, calls the gRPC server and prints the responses. The session continues after an invalid
/// command or a failed call.
/// </summary>
/// <param name="reportError">Receives a one-line message for each failed command.</param>
/// <param name="responseTimeout">How long to wait for each response. A stream may take longer in total.</param>
internal sealed class TextClient(
    HostAndPort server,
    TextReader input,
    TextWriter output,
    Action<string> reportError,
    TimeSpan responseTimeout
) : IDisposable
{
    public const string Prompt = ">";

    private const string ShutdownMessage = "Shutting down";
    private const string SplitDelimiter = " ";

    private readonly GrpcChannel _channel = GrpcChannelFactory.Create(server.ToUri());

    /// <summary>Runs until the user enters <c>exit</c>, the input ends or the token is canceled.</summary>
    /// <returns>False if the client reached the end of the input and at least one command failed.</returns>
    public async Task<bool> RunAsync(CancellationToken stop)
    {
        var allSucceeded = await RunPromptLoopAsync(stop);
        output.WriteLine(ShutdownMessage);
        output.Flush();
        return allSucceeded;
    }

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
            // Treat cancellation like the `exit` command. Print a newline first, because the cursor may still be on the
            // prompt's line.
            output.WriteLine();
            return true;
        }
    }

    private async Task<string?> ReadLineAsync(CancellationToken stop)
    {
        output.Write(Prompt);
        output.Flush();

        // Console reads cannot be canceled and can block indefinitely, so use a dedicated thread.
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
                    _ => throw new InvalidOperationException($"Unsupported command {command}."),
                }
            );
        }
        catch (RpcException failure) when (!stop.IsCancellationRequested)
        {
            var reason = failure.Status.DebugException?.GetBaseException().Message ?? failure.Status.Detail;
            reportError(LineSanitizer.Sanitize($"{server}: {failure.StatusCode}: {reason}"));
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
            deadline: DateTime.UtcNow + responseTimeout,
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
            deadline: DateTime.UtcNow + responseTimeout,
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
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var call = new Isprime.IsprimeClient(_channel).isprime(cancellationToken: timeout.Token);
        var sendTask = SendNumbersAsync(call.RequestStream, numbers);
        try
        {
            timeout.CancelAfter(responseTimeout);
            await foreach (var response in call.ResponseStream.ReadAllAsync(CancellationToken.None))
            {
                // Writing can block on a full pipe, which is not the server's delay.
                timeout.CancelAfter(Timeout.InfiniteTimeSpan);
                output.WriteLine(LineSanitizer.Sanitize(response.Text));
                timeout.CancelAfter(responseTimeout);
            }
        }
        catch (RpcException) when (timeout.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            var error =
                $"The server sent no result within {responseTimeout.TotalSeconds} s. Try again, or raise --timeout.";
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, error));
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
        catch (Exception failure) when (failure is RpcException or InvalidOperationException or IOException)
        {
            // The gRPC call has already ended. The code that reads the responses reports the call's status.
        }
    }
}
