namespace Ordo.Server.Tests.Runtime;

/// <summary>Waits for a task, and fails the test if the task hangs.</summary>
internal static class TaskTimeoutExtensions
{
    public static Task WaitOrTimeoutAsync(this Task task) =>
        task.WaitAsync(Eventually.DefaultTimeout, TestContext.Current.CancellationToken);

    public static Task<T> WaitOrTimeoutAsync<T>(this Task<T> task) =>
        task.WaitAsync(Eventually.DefaultTimeout, TestContext.Current.CancellationToken);
}
