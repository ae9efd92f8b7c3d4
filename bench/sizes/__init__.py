"""The parts of bench/size.py: the stores, the client that times puts beside their work, the steps and the table."""
