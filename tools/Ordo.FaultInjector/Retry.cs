namespace Ordo.FaultInjector;

internal static class Retry
{
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(100);

    /// <summary>Repeats an action until it does not throw.</summary>
    /// <exception cref="TimeoutException">The deadline has passed. The message includes the last error.</exception>
    public static async Task UntilSuccessAsync(string description, Func<Task> action, CancellationToken deadline)
    {
        var lastError = "It did not return.";
        while (!deadline.IsCancellationRequested)
        {
            try
            {
                await action().WaitAsync(deadline);
                return;
            }
            catch (Exception error)
            {
                lastError = deadline.IsCancellationRequested ? lastError : error.Message;
            }

            await Task.Delay(Delay, CancellationToken.None);
        }

        throw new TimeoutException($"{description} did not succeed. {lastError}");
    }
}
