"""The parts of Tests/run.py."""
