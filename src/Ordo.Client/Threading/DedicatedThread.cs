namespace Ordo.Client;

/// <summary>Starts work that must not wait for the application's thread pool.</summary>
internal static class DedicatedThread
{
    /// <summary>Runs the work on a new background thread. An exception fails only the returned task.</summary>
    public static Task RunAsync(string name, Action work) =>
        DetachedExecutionContext.Run(() =>
            Task.Factory.StartNew(
                () =>
                {
                    Thread.CurrentThread.Name = name;
                    work();
                },
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
        );
}
