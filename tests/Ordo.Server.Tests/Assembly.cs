// These tests spend much of their time waiting for sockets and disks, so one test per core would leave the cores idle.
[assembly: CollectionBehavior(MaxParallelThreads = 8)]
