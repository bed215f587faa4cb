@echo off
rem Runs the default test tier. Ordo is developed on Linux, and this script has never been run.
dotnet test --solution "%~dp0Ordo.slnx" -c Release %*
